#include "resources/os/environment_file_parser.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

#define BLANKS " \t"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NAME_CHARS CAPITALS "abcdefghijklmnopqrstuvwxyz_0123456789"
#define BYTE_ORDER_MARK "\uFEFF"
#define NO_BREAK_SPACE "\u00A0"

struct parser {
    char *at; /* In a copy of the text whose lines end with LF. */
    unsigned line;
    char *value; /* As large as the text. */
    /* The remaining members describe the current line. */
    size_t len;          /* Of `value`. */
    size_t kept;         /* `len` without the unquoted spaces at its end. */
    const char *warning; /* The line's first warning; NULL: none. */
    const char *error;
};

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static bool is_among(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static bool is_line_end(char c)
{
    return c == '\0' || c == '\n';
}

/* Concatenated files have byte order marks in the middle, too. */
static char *skip_invisible(char *at)
{
    for (;;) {
        at += strspn(at, BLANKS);
        if (begins(at, BYTE_ORDER_MARK))
            at += strlen(BYTE_ORDER_MARK);
        else if (begins(at, NO_BREAK_SPACE))
            at += strlen(NO_BREAK_SPACE);
        else
            return at;
    }
}

/* Get what follows the = of an assignment in `line`; NULL if the line is none. */
static char *find_value(char *line, char **ret_name)
{
    char *name = skip_invisible(line);

    if (begins(name, "export")) {
        char *next = skip_invisible(name + strlen("export"));

        if (next > name + strlen("export") && *next != '=')
            name = next;
    }
    size_t len = isdigit((unsigned char)*name) ? 0 : strspn(name, NAME_CHARS);
    char *equals = skip_invisible(name + len);

    if (len == 0 || *equals != '=')
        return NULL;
    *ret_name = name;
    return equals + 1;
}

/* Return whether a further line of a value looks like a variable of its own. Indented lines do not,
 * nor does the last line of a key in base64. */
static bool looks_like_variable(char *line)
{
    char *name;
    const char *value = is_among(*line, BLANKS) ? NULL : find_value(line, &name);

    return value != NULL && !is_line_end(*value) && *value != '=';
}

/* --------------------------------------------------------------------- values */

static void warn(struct parser *p, const char *text)
{
    if (p->warning == NULL)
        p->warning = text;
}

static void append_character(struct parser *p, bool is_quoted)
{
    char c = *p->at++;

    p->line += c == '\n';
    p->value[p->len++] = c;
    if (is_quoted || !is_among(c, BLANKS))
        p->kept = p->len;
}

static void parse_escape(struct parser *p)
{
    p->at++;
    if (*p->at == '\n') {
        p->at++;
        p->line++;
        p->kept = p->len;
    } else if (*p->at != '\0') {
        append_character(p, true);
    }
}

static void check_expansion(struct parser *p)
{
    if (p->at[0] == '$' && is_among(p->at[1], "{(" CAPITALS))
        warn(p, "$ is not expanded. Write the value out, or put it in single quotes");
}

static bool is_end_of_value(char *at)
{
    const char *next = skip_invisible(at);

    return is_line_end(*next) || (*next == '#' && next > at);
}

static void parse_quoted_part(struct parser *p)
{
    char quote = *p->at++;
    bool has_variable = false;

    while (*p->at != quote && *p->at != '\0') {
        has_variable |= *p->at == '\n' && looks_like_variable(p->at + 1);
        if (quote == '"')
            check_expansion(p);
        if (quote == '"' && *p->at == '\\' && is_among(p->at[1], "\"\\$`\n"))
            parse_escape(p);
        else
            append_character(p, true);
    }
    /* If a quote was forgotten, the opening quote of a later variable seems to close this one. */
    if (*p->at == '\0' || (has_variable && !is_end_of_value(p->at + 1))) {
        p->error = "a quote is not closed. Close it, or put a backslash before it";
        return;
    }
    p->at++;
    if (has_variable)
        warn(p, "the quotes enclose a line that looks like another variable. Close them earlier, "
                "or indent that line");
}

static void check_backslash(struct parser *p)
{
    static const char joins[] = "the backslash at the end of the line makes the next variable a "
                                "part of this value. Double the backslash, or indent the next line";

    if (isalnum((unsigned char)p->at[1]))
        warn(p, "a backslash is dropped from the value. Put the value in single quotes to keep it");
    if (p->at[1] != '\n' || !looks_like_variable(p->at + 2))
        return;
    if (isalnum((unsigned char)p->at[-1])) /* A Windows path may end with a backslash. */
        p->error = joins;
    else
        warn(p, joins);
}

static void parse_unquoted_character(struct parser *p)
{
    check_expansion(p);
    if (begins(p->at, NO_BREAK_SPACE))
        warn(p, "the value has a no-break space. Remove it, or put the value in quotes");
    if (*p->at == '\\') {
        check_backslash(p);
        parse_escape(p);
    } else {
        append_character(p, false);
    }
}

static void read_quoted_value(struct parser *p)
{
    while (p->error == NULL && !is_end_of_value(p->at)) {
        if (!is_among(*p->at, "\"'\\"))
            warn(p, "the text after the closing quote is a part of the value. Put the whole value "
                    "in quotes");
        if (is_among(*p->at, "\"'"))
            parse_quoted_part(p);
        else
            do
                parse_unquoted_character(p);
            while (is_among(p->at[-1], BLANKS) && is_among(*p->at, BLANKS));
    }
}

static void read_plain_value(struct parser *p)
{
    unsigned quotes = 0;

    if (begins(p->at, "\u201C") || begins(p->at, "\u201E") || begins(p->at, "\u2018"))
        warn(p, "the curly quotes are a part of the value. Use straight quotes");
    while (p->error == NULL && !is_line_end(*p->at)) {
        if (*p->at == '#' && is_among(p->at[-1], BLANKS))
            warn(p, "the # and what follows are a part of the value. Put the value in quotes");
        if (is_among(*p->at, "\"'") && ++quotes == 2)
            warn(p, "the quotes are a part of the value, since it does not begin with one. Put the "
                    "whole value in quotes");
        parse_unquoted_character(p);
    }
}

/* ---------------------------------------------------------------------- lines */

/* Read a line, with those that continue it. Returns the name of its variable, or NULL. */
static const char *read_line(struct parser *p)
{
    char *name = NULL, *value = find_value(p->at, &name);

    p->len = p->kept = 0;
    p->warning = NULL;
    if (value != NULL) {
        p->at = skip_invisible(value);
        if (is_among(*p->at, "\"'"))
            read_quoted_value(p);
        else
            read_plain_value(p);
        p->value[p->kept] = '\0';
        name[strspn(name, NAME_CHARS)] = '\0';
    } else if (strchr("#;\n", *skip_invisible(p->at)) == NULL) {
        warn(p, "the line is not NAME=VALUE, and is skipped. Correct it, or put # before it");
    }
    p->at = strchrnul(p->at, '\n');
    p->at += *p->at == '\n';
    p->line++;
    return name;
}

/* Copy `text`, with LF for each CR LF and each lone CR. The caller frees the copy. */
static char *with_unix_line_ends(const char *text, size_t len)
{
    char *copy = xcalloc(len + 1, 1), *to = copy;

    for (size_t i = 0; i < len; i++) {
        if (text[i] != '\r')
            *to++ = text[i];
        else if (i + 1 == len || text[i + 1] != '\n')
            *to++ = '\n';
    }
    return copy;
}

static bool check_encoding(const char *text, size_t len, const struct environment_listener *l)
{
    unsigned line = 1;

    for (size_t i = 0; i < len; i++) {
        line += text[i] == '\n';
        if (text[i] != '\0')
            continue;
        l->problem(line, "the file is in UTF-16, or damaged. Save it as UTF-8", true, l->data);
        return false;
    }
    return true;
}

bool environment_text_parse(const char *text, size_t len, const struct environment_listener *l)
{
    if (!check_encoding(text, len, l))
        return false;
    char *copy = with_unix_line_ends(text, len);
    struct parser p = {.at = copy, .line = 1, .value = xmalloc(len + 1)};

    while (*p.at != '\0') {
        unsigned line = p.line;
        const char *name = read_line(&p);

        if (p.error != NULL) {
            l->problem(line, p.error, true, l->data);
            break;
        }
        if (p.warning != NULL)
            l->problem(line, p.warning, false, l->data);
        if (name != NULL)
            l->variable(name, p.value, l->data);
    }
    free(p.value);
    free(copy);
    return p.error == NULL;
}
