/* Finds shell commands that are incomplete. A valid command must never be refused, so the scan
 * accepts a command as soon as it meets syntax that it does not follow. */
#include <string.h>

#include "base/text.h"
#include "resources/schema/given_process.h"

/* Return whether a construct with its own rules for quotes begins at `at`. */
static bool syntax_is_too_complex(const char *at, bool in_quotes)
{
    if (*at == '`' || text_starts_with(at, "\\\n") || text_starts_with(at, "$["))
        return true;
    if (text_starts_with(at, "${"))
        return at[2 + strcspn(at + 2, "}'\"\\`$()")] != '}';
    if (in_quotes)
        return text_starts_with(at, "$(");
    return *at == '\n' || *at == '#' || text_starts_with(at, "<<") || text_starts_with(at, "$'") ||
           text_starts_with(at, "[[") || text_starts_with(at, "((");
}

const char *given_check_shell_command(const char *text, struct arena *)
{
    bool in_quotes = false, awaits_command = false;
    int depth = 0; /* Parenthesis depth; `case` patterns may take it below 0. */

    for (const char *at = text; *at != '\0'; at++) {
        if (syntax_is_too_complex(at, in_quotes))
            return NULL;
        if (*at != ' ' && *at != '\t')
            awaits_command = *at == '|' || text_starts_with(at, "&&");
        if ((*at == '\\' && at[1] != '\0') || text_starts_with(at, "&&"))
            at++;
        else if (*at == '"')
            in_quotes = !in_quotes;
        else if (!in_quotes && *at == '\'')
            at = strchr(at + 1, '\'');
        else if (!in_quotes)
            depth += (*at == '(') - (*at == ')');
        if (at == NULL)
            return "shell syntax error: a ' is not closed";
    }
    if (in_quotes)
        return "shell syntax error: a \" is not closed";
    if (depth > 0)
        return "shell syntax error: a ( is not closed";
    return awaits_command ? "shell syntax error: a command must follow | and &&" : NULL;
}
