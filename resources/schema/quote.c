#include "resources/schema/quote.h"

#include <string.h>

#include "base/format/shell_quote.h"
#include "resources/schema/given_container.h"

#define OPEN "\x02"
#define CLOSE "\x03"
#define REFERENCE "see `holdfast resource logs "
#define DRIVER_LINE " holdfast: "

const char *quote_private(const char *text, struct arena *a)
{
    char *line = arena_strdup(a, text);

    message_reveal_quotes(line); /* A service's own bytes must not end the quote. */
    for (char *c = line; (c = strpbrk(c, "\r\n")) != NULL;)
        *c = ' ';
    return arena_printf(a, OPEN "%s" CLOSE, line);
}

const char *quote_first_line(const char *text, struct arena *a)
{
    return quote_private(arena_strndup(a, text, strcspn(text, "\r\n")), a);
}

const char *quote_as_suffix(const char *text, struct arena *a)
{
    return text[0] != '\0' ? arena_printf(a, ": %s", quote_first_line(text, a)) : "";
}

bool message_has_quote(const char *message)
{
    return strstr(message, OPEN) != NULL;
}

void message_reveal_quotes(char *message)
{
    char *to = message;

    for (const char *at = message; *at != '\0'; at++)
        if (*at != OPEN[0] && *at != CLOSE[0])
            *to++ = *at;
    *to = '\0';
}

const char *message_replace_quotes(const char *message, const char *substitute, struct arena *a)
{
    const char *done = "";

    for (const char *quote; (quote = strstr(message, OPEN)) != NULL;) {
        done = arena_printf(a, "%s%.*s%s", done, (int)(quote - message), message, substitute);
        message = quote + strcspn(quote, CLOSE); /* A truncated quote ends with the message. */
        message += *message != '\0';
    }
    return arena_printf(a, "%s%s", done, message);
}

const char *message_before_quotes(const char *message, struct arena *a)
{
    size_t len = strcspn(message, OPEN);

    while (message[len] != '\0' && len > 0 && strchr(": ", message[len - 1]) != NULL)
        len--;
    return arena_strndup(a, message, len);
}

const char *quote_format_reference(const char *resource, const char *node, struct arena *a)
{
    return arena_printf(a, REFERENCE "%s`", shell_operand_with(resource, "--node", node).text);
}

/* Read the arguments of shell_operand_with(): "NAME --node NODE", or "--node NODE -- NAME". */
static bool read_arguments(const char *text, struct arena *a, struct quote_reference *r)
{
    const char **words = given_split_command(text, a);
    unsigned count = 0;

    while (words != NULL && words[count] != NULL)
        count++;
    if ((count != 3 && count != 4) || strcmp(words[count == 3 ? 1 : 0], "--node") != 0)
        return false;
    r->resource = words[count == 3 ? 0 : 3];
    r->node = words[count == 3 ? 2 : 1];
    return true;
}

/* The monitor and clients put their own clauses before a driver's message, so only the last clause
 * before a reference is sure to be in the log. */
static const char *last_clause(const char *message, const char *colon, struct arena *a)
{
    const char *from = colon;

    while (from > message && !(from - message >= 2 && from[-1] == ' ' && strchr(":;", from[-2])))
        from--;
    return arena_printf(a, "%.*s: ", (int)(colon - from), from);
}

bool quote_find_reference(const char *message, struct arena *a, struct quote_reference *ret)
{
    for (const char *at = message; (at = strstr(at, ": " REFERENCE)) != NULL; at++) {
        const char *arguments = at + strlen(": " REFERENCE), *end = strchr(arguments, '`');
        struct quote_reference r = {.lead = last_clause(message, at, a), .begin = at + 2};

        if (end != NULL &&
            read_arguments(arena_strndup(a, arguments, (size_t)(end - arguments)), a, &r)) {
            r.end = end + 1;
            *ret = r;
            return true;
        }
    }
    return false;
}

const char *quote_find_in_log(const struct quote_reference *r, const char *log, struct arena *a)
{
    const char *found = NULL;

    for (char *rest = arena_strdup(a, log); rest != NULL;) {
        const char *line = strstr(strsep(&rest, "\n"), DRIVER_LINE);
        const char *lead = line != NULL ? strstr(line, r->lead) : NULL;

        found = lead != NULL ? lead + strlen(r->lead) : found;
    }
    if (found == NULL)
        return NULL;
    /* The logged line goes on with the words that follow the reference. */
    size_t len = 0;

    while (strncmp(found + len, r->end, strlen(found + len)) != 0)
        len++;
    return arena_strndup(a, found, len);
}
