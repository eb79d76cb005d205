#include "resources/driver/standby_config_servers.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"

#define NAME_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/* ---------------------------------------------------------------- the servers */

static void insert_option(const char *const *start, const char *option, const char **ret)
{
    *ret++ = *start++;
    *ret++ = option;
    while (*start != NULL)
        *ret++ = *start++;
}

static void add_t(const char *const *start, const char **ret, struct arena *)
{
    insert_option(start, "-t", ret);
}

static void add_c(const char *const *start, const char **ret, struct arena *)
{
    insert_option(start, "-c", ret);
}

/* apachectl takes the action with or without -k, and passes other options on to the server. */
static void make_apache_test(const char *const *start, const char **ret, struct arena *)
{
    *ret++ = *start++;
    *ret++ = "-t";
    for (; *start != NULL; start++)
        if (strcmp(*start, "-k") != 0 && strcmp(*start, "start") != 0)
            *ret++ = *start;
}

/* Of named's options, only the root directory and the file matter to named-checkconf. */
static void make_bind_test(const char *const *start, const char **ret, struct arena *)
{
    const char *root = NULL, *file = NULL;

    for (start++; *start != NULL; start++) {
        if (text_starts_with(*start, "-t"))
            root = (*start)[2] != '\0' ? *start + 2 : start[1];
        if (text_starts_with(*start, "-c"))
            file = (*start)[2] != '\0' ? *start + 2 : start[1];
    }
    *ret++ = "named-checkconf";
    if (root != NULL) {
        *ret++ = "-t";
        *ret++ = root;
    }
    *ret = file;
}

/* The last word is the action, as in `postfix start` and `postmulti -i NAME -p start`. */
static void make_postfix_test(const char *const *start, const char **ret, struct arena *)
{
    *ret++ = *start++;
    for (; start[0] != NULL && start[1] != NULL; start++)
        *ret++ = *start;
    *ret = "check";
}

static const struct testable_server servers[] = {
    {"nginx", "nginx", add_t, .summaries = "test failed|syntax is ok", .writes_last = true},
    {"HAProxy", "haproxy", add_c, .lists_all_faults = true,
     .summaries = "found in configuration|[NOTICE]|[DIAG"},
    {"Apache", "apache2 httpd apachectl apache2ctl", make_apache_test,
     .run_directory = "/run/httpd", .summaries = "AH00557|AH00558|Action '|error log may have"},
    {"BIND", "named", make_bind_test, .summaries = NULL},
    {"sshd", "sshd", add_t, .run_directory = "/run/sshd"},
    {"Postfix", "postfix postmulti", make_postfix_test,
     .written = "/var/spool/postfix /var/lib/postfix", .needs_terminal = true},
};

/* Return whether the command controls a server that runs, instead of starting one. */
static bool controls_server(const char *const *words)
{
    for (words++; *words != NULL; words++)
        if (name_is_in_list(*words, "stop reload restart status quit graceful graceful-stop "
                                    "reopen abort flush"))
            return true;
    return false;
}

struct server_test server_test_for_words(const char *const *start, struct arena *a)
{
    size_t count = 0;

    while (start[count] != NULL)
        count++;
    for (size_t i = 0; count > 0 && i < COUNT(servers); i++) {
        if (!name_is_in_list(basename(start[0]), servers[i].programs) || controls_server(start))
            continue;
        const char **argv = arena_alloc(a, (count + 4) * sizeof *argv);

        servers[i].make_test(start, argv, a);
        return (struct server_test){.server = &servers[i], .argv = argv};
    }
    return (struct server_test){0};
}

/* ----------------------------------------------------------------- shell text */

struct simple_command {
    const char *words[CONFIG_TEST_WORDS_MAX + 1];
    unsigned count;
    const char *word; /* The word that is being read; NULL: none has begun. */
    bool is_unknown;  /* Only a shell could tell the words. */
    bool is_redirected;
    struct arena *a;
};

static void append_text(struct simple_command *c, const char *text, size_t len)
{
    c->word = arena_printf(c->a, "%s%.*s", c->word != NULL ? c->word : "", (int)len, text);
}

static void end_word(struct simple_command *c)
{
    bool is_prefix = c->count == 0 && c->word != NULL &&
                     name_is_in_list(c->word, "exec nohup setsid if then else do");

    c->is_unknown |= c->count == CONFIG_TEST_WORDS_MAX;
    if (c->word != NULL && !is_prefix && !c->is_redirected && c->count < CONFIG_TEST_WORDS_MAX)
        c->words[c->count++] = c->word;
    c->word = NULL;
}

/* `at` follows a dollar sign. Returns the end of the variable's name. */
static const char *append_variable(struct simple_command *c, const char *at, bool is_quoted)
{
    bool has_brace = *at == '{';
    size_t len = strspn(at + has_brace, NAME_LETTERS);
    const char *value = getenv(arena_strndup(c->a, at + has_brace, len));

    at += has_brace + len;
    c->is_unknown |= (value == NULL && !c->is_redirected) || (has_brace && *at != '}');
    for (; value != NULL && *value != '\0'; value++) {
        if (*value == ' ' && !is_quoted)
            end_word(c);
        else
            append_text(c, value, 1);
    }
    return at + (has_brace && *at == '}');
}

/* Read the part of a word that begins at `at`, and return its end. */
static const char *read_word_part(struct simple_command *c, const char *at, char *quote)
{
    if (*at == *quote || (*quote == '\0' && (*at == '\'' || *at == '"'))) {
        *quote = (char)(*quote == '\0' ? *at : '\0');
        append_text(c, "", 0);
        return at + 1;
    }
    if (*quote != '\'' && *at == '$')
        return append_variable(c, at + 1, *quote != '\0');
    if (*quote != '\'' && at[0] == '\\' && at[1] != '\0') {
        if (at[1] != '\n')
            append_text(c, at + 1, 1);
        return at + 2;
    }
    size_t len = 1 + strcspn(at + 1, " \t\n;&|()<>'\"$\\`*?[~");

    c->is_unknown |= *quote != '\'' && strchr(*quote == '\0' ? "`*?[~" : "`", *at) != NULL;
    append_text(c, at, len);
    return at + len;
}

/* Read one simple command, and return where the next one begins. */
static const char *read_simple_command(struct simple_command *c, const char *at)
{
    char quote = '\0';

    while (*at != '\0' && (quote != '\0' || strchr("\n;&|()", *at) == NULL)) {
        if (quote == '\0' && *at == '#' && c->word == NULL) {
            at += strcspn(at, "\n");
        } else if (quote == '\0' && strchr(" \t<>", *at) != NULL) {
            c->is_redirected |= *at == '<' || *at == '>';
            if (*at == '>' && c->word != NULL && strlen(c->word) > 1)
                c->is_unknown = true; /* The word before it is no descriptor's number. */
            end_word(c);
            at++;
        } else {
            at = read_word_part(c, at, &quote);
        }
    }
    end_word(c);
    return at + (*at != '\0');
}

struct server_test server_test_for_shell_text(const char *text, struct arena *a)
{
    struct server_test found = {0};

    for (const char *at = text; found.server == NULL && *at != '\0';) {
        struct simple_command c = {.a = a};
        size_t earlier = (size_t)(at - text);

        at = read_simple_command(&c, at);
        /* The pattern of a `case` is a lone word before a parenthesis. */
        if (!c.is_unknown && !(c.count == 1 && at[-1] == ')'))
            found = server_test_for_words(c.words, a);
        if (found.server != NULL)
            found.earlier = arena_strndup(a, text, earlier);
    }
    return found;
}
