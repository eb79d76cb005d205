#include "resources/os/environment_file_parser.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"

#define BLANKS " \t"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NAME_CHARS CAPITALS "abcdefghijklmnopqrstuvwxyz_0123456789"
#define BYTE_ORDER_MARK "\uFEFF"
#define NO_BREAK_SPACE "\u00A0"

struct parser {
    char *at; /* Position in a copy of the text whose lines end with LF. */
    unsigned line;
    char *value; /* Buffer for a value, as large as the whole text. */
    /* The remaining members describe the current line. */
    size_t len;          /* Length of `value`. */
    size_t kept;         /* `len` without the unquoted spaces at its end. */
    const char *warning; /* The line's first warning; NULL: none. */
    const char *error;
};

static bool char_in_set(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static bool is_line_end(char c)
{
    return c == '\0' || c == '\n';
}

/* Concatenated files have byte order marks in the middle, too. */
static char *skip_invisible_characters(char *at)
{
    for (;;) {
        at += strspn(at, BLANKS);
        if (text_starts_with(at, BYTE_ORDER_MARK))
            at += strlen(BYTE_ORDER_MARK);
        else if (text_starts_with(at, NO_BREAK_SPACE))
            at += strlen(NO_BREAK_SPACE);
        else
            return at;
    }
}

/* Get what follows the = in `line`; NULL if the line is no assignment. */
static char *find_value(char *line, char **ret_name)
{
    char *name = skip_invisible_characters(line);

    if (text_starts_with(name, "export")) {
        char *next = skip_invisible_characters(name + strlen("export"));

        if (next > name + strlen("export") && *next != '=')
            name = next;
    }
    size_t len = isdigit((unsigned char)*name) ? 0 : strspn(name, NAME_CHARS);
    char *equals = skip_invisible_characters(name + len);

    if (len == 0 || *equals != '=')
        return NULL;
    *ret_name = name;
    return equals + 1;
}

/* Return whether a continuation line of a value looks like a separate variable. Indented lines do
 * not, nor does the last line of a key in base64. */
static bool looks_like_variable(char *line)
{
    char *name;
    const char *value = char_in_set(*line, BLANKS) ? NULL : find_value(line, &name);

    return value != NULL && !is_line_end(*value) && *value != '=';
}

/* --------------------------------------------------------------------- values */

static void set_warning(struct parser *p, const char *text)
{
    if (p->warning == NULL)
        p->warning = text;
}

static void append_character(struct parser *p, bool is_quoted)
{
    char c = *p->at++;

    p->line += c == '\n';
    p->value[p->len++] = c;
    if (is_quoted || !char_in_set(c, BLANKS))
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

static void warn_about_unexpanded_variable(struct parser *p)
{
    if (p->at[0] == '$' && char_in_set(p->at[1], "{(" CAPITALS))
        set_warning(p, "$ is not expanded. Write the value out, or put it in single quotes");
}

static bool is_end_of_value(char *at)
{
    const char *next = skip_invisible_characters(at);

    return is_line_end(*next) || (*next == '#' && next > at);
}

static void parse_quoted_part(struct parser *p)
{
    char quote = *p->at++;
    bool has_variable = false;

    while (*p->at != quote && *p->at != '\0') {
        has_variable |= *p->at == '\n' && looks_like_variable(p->at + 1);
        if (quote == '"')
            warn_about_unexpanded_variable(p);
        if (quote == '"' && *p->at == '\\' && char_in_set(p->at[1], "\"\\$`\n"))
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
        set_warning(
            p, "the quotes enclose a line that looks like another variable. Close them earlier, "
               "or indent that line");
}

static void check_backslash(struct parser *p)
{
    static const char joins[] = "the backslash at the end of the line makes the next variable a "
                                "part of this value. Double the backslash, or indent the next line";

    if (isalnum((unsigned char)p->at[1]))
        set_warning(
            p, "a backslash is dropped from the value. Put the value in single quotes to keep it");
    if (p->at[1] != '\n' || !looks_like_variable(p->at + 2))
        return;
    if (isalnum((unsigned char)p->at[-1])) /* A Windows path may end with a backslash. */
        p->error = joins;
    else
        set_warning(p, joins);
}

static void parse_unquoted_character(struct parser *p)
{
    warn_about_unexpanded_variable(p);
    if (text_starts_with(p->at, NO_BREAK_SPACE))
        set_warning(p, "the value has a no-break space. Remove it, or put the value in quotes");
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
        if (!char_in_set(*p->at, "\"'\\"))
            set_warning(
                p, "the text after the closing quote is a part of the value. Put the whole value "
                   "in quotes");
        if (char_in_set(*p->at, "\"'"))
            parse_quoted_part(p);
        else
            do
                parse_unquoted_character(p);
            while (char_in_set(p->at[-1], BLANKS) && char_in_set(*p->at, BLANKS));
    }
}

static void read_plain_value(struct parser *p)
{
    unsigned quotes = 0;

    if (text_starts_with(p->at, "\u201C") || text_starts_with(p->at, "\u201E") ||
        text_starts_with(p->at, "\u2018"))
        set_warning(p, "the curly quotes are a part of the value. Use straight quotes");
    while (p->error == NULL && !is_line_end(*p->at)) {
        if (*p->at == '#' && char_in_set(p->at[-1], BLANKS))
            set_warning(p,
                        "the # and what follows are a part of the value. Put the value in quotes");
        if (char_in_set(*p->at, "\"'") && ++quotes == 2)
            set_warning(
                p, "the quotes are a part of the value, since it does not begin with one. Put the "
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
        p->at = skip_invisible_characters(value);
        if (char_in_set(*p->at, "\"'"))
            read_quoted_value(p);
        else
            read_plain_value(p);
        p->value[p->kept] = '\0';
        name[strspn(name, NAME_CHARS)] = '\0';
    } else if (strchr("#;\n", *skip_invisible_characters(p->at)) == NULL) {
        set_warning(p,
                    "the line is not NAME=VALUE, and is skipped. Correct it, or put # before it");
    }
    p->at = strchrnul(p->at, '\n');
    p->at += *p->at == '\n';
    p->line++;
    return name;
}

/* Copy `text`, with LF for each CR LF and each lone CR. The caller frees the copy. */
static char *copy_with_unix_line_ends(const char *text, size_t len)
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
    char *copy = copy_with_unix_line_ends(text, len);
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
