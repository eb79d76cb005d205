#include "resources/os/unit_words.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

#define SPACES " \t\r\n"

static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL ? value : "";
}

static const char *replace_braces(const char *word, struct arena *a)
{
    const char *done = "";

    for (const char *at; (at = strchr(word, '$')) != NULL;) {
        const char *end = at[1] == '{' ? strchr(at, '}') : NULL;
        const char *value =
            end != NULL ? variable(arena_strndup(a, at + 2, (size_t)(end - at - 2))) : "$";

        done = arena_printf(a, "%s%.*s%s", done, (int)(at - word), word, value);
        word = end != NULL ? end + 1 : at + 1 + (at[1] == '$');
    }
    return arena_printf(a, "%s%s", done, word);
}

/* Split `text` at spaces outside of quotes, and remove the quotes and backslashes. */
static void append_split(struct bytes *list, const char *text, struct arena *a)
{
    while (*(text += strspn(text, SPACES)) != '\0') {
        char *word = arena_alloc(a, strlen(text) + 1), *to = word, quote = '\0';

        for (; *text != '\0' && (quote != '\0' || strchr(SPACES, *text) == NULL); text++) {
            if (*text == '\\' && text[1] != '\0')
                *to++ = *++text;
            else if (*text == quote)
                quote = '\0';
            else if (quote == '\0' && (*text == '\'' || *text == '"'))
                quote = *text;
            else
                *to++ = *text;
        }
        bytes_append(list, &word, sizeof word);
    }
}

const char **unit_words_expand(const char *const *words, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes list = BYTES_INIT;

    for (; *words != NULL; words++) {
        const char *word = *words;

        if (word[0] == '$' && word[1] != '{' && word[1] != '$') {
            append_split(&list, variable(word + 1), a);
        } else {
            word = replace_braces(word, a);
            bytes_append(&list, &word, sizeof word);
        }
    }
    const char **expanded = arena_alloc(a, list.len + sizeof *expanded);

    if (list.len > 0)
        memcpy(expanded, list.data, list.len);
    return expanded;
}
