#include "base/format/config_text.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/memory.h"

#define WHITESPACE " \t\r\n\v\f"
#define NO_BREAK_SPACE "\xC2\xA0" /* Treated as a space; common in text pasted from the web. */

static char *skip_whitespace(char *at)
{
    for (;;) {
        size_t len = strspn(at, WHITESPACE);

        if (len == 0 && strncmp(at, NO_BREAK_SPACE, 2) == 0)
            len = 2;
        if (len == 0)
            return at;
        at += len;
    }
}

static void trim_trailing_whitespace(char *text)
{
    size_t len = strlen(text);

    for (;;) {
        if (len >= 2 && strcmp(text + len - 2, NO_BREAK_SPACE) == 0)
            len -= 2;
        else if (len >= 1 && strchr(WHITESPACE, text[len - 1]) != NULL)
            len--;
        else
            return;
        text[len] = '\0';
    }
}

/* Return whether a comment begins at `at`. Only call it for the beginning of the text, or after
 * whitespace. `#1` is a number, not a comment. */
static bool is_comment(const char *at)
{
    return at[0] == ';' || (at[0] == '#' && !(at[1] >= '0' && at[1] <= '9'));
}

static void strip_comment(char *text)
{
    if (text[0] == '#' && is_comment(text))
        text[0] = '\0';
    for (char *at = strpbrk(text, WHITESPACE); at != NULL; at = strpbrk(at + 1, WHITESPACE))
        if (is_comment(at + 1)) {
            *at = '\0';
            return;
        }
}

/* Get the text inside quotation marks that enclose the whole value; NULL if there are none. */
static char *strip_enclosing_quotes(char *text)
{
    static const char *const quotes[][2] = {
        {"\"", "\""}, {"'", "'"}, {"\u201C", "\u201D"}, {"\u201E", "\u201C"}, {"\u2018", "\u2019"}};

    for (size_t i = 0; i < COUNT(quotes); i++) {
        const char *open = quotes[i][0], *close = quotes[i][1];
        if (strncmp(text, open, strlen(open)) != 0)
            continue;
        char *inside = text + strlen(open);
        char *end = strstr(inside, close);
        if (end == NULL)
            continue;
        const char *rest = skip_whitespace(end + strlen(close));
        if (*rest != '\0' && *rest != '#' && *rest != ';')
            continue;
        *end = '\0';
        return inside;
    }
    return NULL;
}

char *config_text_value(char *text)
{
    char *value = skip_whitespace(text);
    char *inside = strip_enclosing_quotes(value);

    if (inside != NULL)
        return inside;
    strip_comment(value);
    trim_trailing_whitespace(value);
    return value;
}

bool config_text_equal(const char *a, const char *b)
{
    char *x = xstrdup(a), *y = xstrdup(b);
    bool equal = strcmp(config_text_value(x), config_text_value(y)) == 0;

    free(x);
    free(y);
    return equal;
}

bool config_line_lists_peer(const char *line)
{
    const char *word = line + strspn(line, WHITESPACE ",");
    size_t name = strcspn(word, WHITESPACE ",=:");

    if (name == 0 || word[name] != '=' || word[0] == '#' || word[0] == ';')
        return false;
    size_t address = strcspn(word + name, WHITESPACE ",");
    return memchr(word + name, ':', address) != NULL;
}
