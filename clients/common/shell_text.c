#include "clients/common/shell_text.h"

#include <string.h>

#include "base/format/shell_quote.h"

const char *shell_text(struct arena *a, const char *word)
{
    const char *text = "'";

    if (strcmp(shell_word(word).text, word) == 0)
        return word;
    for (const char *quote; (quote = strchr(word, '\'')) != NULL; word = quote + 1)
        text = arena_printf(a, "%s%.*s'\\''", text, (int)(quote - word), word);
    return arena_printf(a, "%s%s'", text, word);
}
