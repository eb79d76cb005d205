#include "base/shell_word.h"

#include <stdbool.h>
#include <string.h>

static const char PLAIN[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-.,:=@/+";

/* Append `len` bytes. Returns false if there is no room for them. */
static bool append(struct shell_word *w, const char *text, size_t len)
{
    size_t used = strlen(w->text);

    if (len > SHELL_WORD_BYTES_MAX - used)
        return false;
    memcpy(w->text + used, text, len);
    return true;
}

struct shell_word shell_word(const char *name)
{
    size_t marks = name[0] == '\0' || name[strspn(name, PLAIN)] != '\0';
    struct shell_word w = {""};
    bool fits = append(&w, "'", marks);

    for (const char *c = name; fits && *c != '\0'; c++)
        fits = *c == '\'' ? append(&w, "'\\''", 4) : append(&w, c, 1);
    return fits && append(&w, "'", marks) ? w : (struct shell_word){"NAME"};
}
