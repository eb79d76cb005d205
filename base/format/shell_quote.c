#include "base/format/shell_quote.h"

#include <stdio.h>
#include <string.h>

static const char PLAIN[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-.,:=@/+";

/* Append `len` bytes to the zeroed buffer `word`. Returns false if there is no space for them. */
static bool append_if_fits(char *word, size_t size, const char *text, size_t len)
{
    size_t used = strlen(word);

    if (len >= size - used)
        return false;
    memcpy(word + used, text, len);
    return true;
}

static bool quote_word(char *word, size_t size, const char *text)
{
    size_t quotes = text[0] == '\0' || text[strspn(text, PLAIN)] != '\0';
    bool fits = append_if_fits(word, size, "'", quotes);

    for (const char *c = text; fits && *c != '\0'; c++)
        fits =
            *c == '\'' ? append_if_fits(word, size, "'\\''", 4) : append_if_fits(word, size, c, 1);
    return fits && append_if_fits(word, size, "'", quotes);
}

struct shell_word shell_word(const char *name)
{
    struct shell_word w = {""};

    return quote_word(w.text, sizeof w.text, name) ? w : (struct shell_word){"NAME"};
}

struct shell_words shell_path(const char *path)
{
    struct shell_words w = {""};

    append_if_fits(w.text, sizeof w.text, "./", path[0] == '-' ? 2 : 0);
    return quote_word(w.text, sizeof w.text, path) ? w : (struct shell_words){"PATH"};
}

struct shell_words shell_operand(const char *name)
{
    struct shell_words w;

    snprintf(w.text, sizeof w.text, "%s%s", name[0] == '-' ? "-- " : "", shell_word(name).text);
    return w;
}

struct shell_words shell_operands(const char *first, const char *second)
{
    struct shell_words w;

    snprintf(w.text, sizeof w.text, "%s%s %s", first[0] == '-' || second[0] == '-' ? "-- " : "",
             shell_word(first).text, shell_word(second).text);
    return w;
}

struct shell_words shell_operand_with(const char *name, const char *option, const char *value)
{
    const struct shell_word argument = value != NULL ? shell_word(value) : (struct shell_word){""};
    const char *space = value != NULL ? " " : "";
    struct shell_words w;

    if (option == NULL)
        return shell_operand(name);
    if (name[0] == '-')
        snprintf(w.text, sizeof w.text, "%s%s%s -- %s", option, space, argument.text,
                 shell_word(name).text);
    else
        snprintf(w.text, sizeof w.text, "%s %s%s%s", shell_word(name).text, option, space,
                 argument.text);
    return w;
}
