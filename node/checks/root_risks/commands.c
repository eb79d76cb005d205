#include "node/checks/root_risks/commands.h"

#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/bytes.h"
#include "base/text.h"

#define SEPARATORS ";|&\n()`"

enum { NESTING_MAX = 4 };

/* What the next word of a simple command is, unless it is an option. */
enum expected {
    EXPECT_PROGRAM,
    EXPECT_SCRIPT,
    EXPECT_SHELL_TEXT,
    EXPECT_DIRECTORY,
    EXPECT_LOCK_FILE,
    EXPECT_DATA
};

/* Take the word at *rest, without its quotes. The "&" of a redirection ends no command. */
static const char *take_word(const char **rest, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes word = BYTES_INIT;
    const char *at = *rest;

    for (char quote = '\0'; *at != '\0'; at++) {
        bool is_redirection = *at == '&' && at > *rest && strchr("<>", at[-1]) != NULL;

        if (quote == '\0' && !is_redirection && strchr(SEPARATORS " \t", *at) != NULL)
            break;
        if (*at == quote)
            quote = '\0';
        else if (quote == '\0' && (*at == '"' || *at == '\''))
            quote = *at;
        else if (*at == '\\' && quote != '\'' && at[1] != '\0')
            bytes_append(&word, ++at, 1);
        else
            bytes_append(&word, at, 1);
    }
    const char *text = word.len > 0 ? arena_strndup(a, (const char *)word.data, word.len) : "";

    *rest = at;
    return text;
}

/* A program such as runuser or setpriv is not listed: its later words run as another user. */
static enum expected expected_after(const char *program)
{
    const char *name = strrchr(program, '/') != NULL ? strrchr(program, '/') + 1 : program;

    if (name_is_in_list(name, "! { chrt do elif else env exec if ionice nice nohup setsid stdbuf "
                              "taskset then time timeout until while"))
        return EXPECT_PROGRAM;
    if (name_is_in_list(name, ". bash dash java node perl php ruby sh source") ||
        text_starts_with(name, "python"))
        return EXPECT_SCRIPT;
    if (strcmp(name, "flock") == 0)
        return EXPECT_LOCK_FILE;
    return strcmp(name, "cd") == 0 ? EXPECT_DIRECTORY : EXPECT_DATA;
}

/* Get the absolute path of `word`; "" if it is not known. */
static const char *resolve_word(const char *word, enum expected as, const char *directory,
                                struct arena *a)
{
    static const char *const searched[] = {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                           "/usr/bin",        "/sbin",          "/bin"};

    if (word[0] == '/')
        return word;
    if (strpbrk(word, "$~<> ") != NULL)
        return "";
    if (as != EXPECT_PROGRAM || strchr(word, '/') != NULL)
        return directory[0] == '/'
                   ? arena_printf(a, "%s/%s", directory[1] != '\0' ? directory : "", word)
                   : "";
    for (size_t i = 0; i < COUNT(searched); i++) {
        const char *path = arena_printf(a, "%s/%s", searched[i], word);

        if (access(path, X_OK) == 0)
            return path;
    }
    return "";
}

/* The commands that are interrupted by an open parenthesis or backquote. */
struct interrupted {
    enum expected next;
    char closer;
    const struct interrupted *outer;
};

/* Pass the separator at *rest, and get what the next word is. After a command substitution, the
 * command around it goes on. */
static enum expected pass_separator(const char **rest, enum expected next,
                                    const struct interrupted **open, struct arena *a)
{
    char separator = *(*rest)++;

    if (*open != NULL && separator == (*open)->closer) {
        next = (*open)->next;
        *open = (*open)->outer;
        take_word(rest, a); /* The rest of the word that has the substitution. */
        return next;
    }
    if (separator == '(' || separator == '`') {
        struct interrupted *command = arena_alloc(a, sizeof *command);

        *command = (struct interrupted){next, separator == '(' ? ')' : '`', *open};
        *open = command;
    }
    return EXPECT_PROGRAM;
}

/* Return whether `word` is the value of the option before it, as in `timeout -s KILL` and
 * `bash -eo pipefail`. */
static bool is_value_of_option(const char *word, const char *before, enum expected next,
                               struct arena *a)
{
    if (before[0] != '-' || before[1] == '-' || strpbrk(word, "/$") != NULL)
        return false;
    if (next == EXPECT_SCRIPT)
        return before[strlen(before) - 1] == 'o';
    return next == EXPECT_PROGRAM && resolve_word(word, next, "", a)[0] == '\0';
}

static const struct exposure *search_line(const char *line, const char *directory, unsigned depth,
                                          struct arena *a)
{
    const struct exposure *found = NULL;
    const struct interrupted *open = NULL;
    enum expected next = EXPECT_PROGRAM;
    const char *word = "";

    while (found == NULL && *(line += strspn(line, " \t")) != '\0') {
        if (strchr(SEPARATORS, *line) != NULL) {
            next = pass_separator(&line, next, &open, a);
            word = "";
            continue;
        }
        const char *before = word;

        word = take_word(&line, a);
        if (next == EXPECT_SHELL_TEXT) {
            found = depth < NESTING_MAX ? search_line(word, directory, depth + 1, a) : NULL;
            next = EXPECT_DATA;
        } else if (next == EXPECT_SCRIPT && word[0] == '-' && word[strlen(word) - 1] == 'c' &&
                   word[1] != '-') {
            next = EXPECT_SHELL_TEXT;
        } else if (next == EXPECT_DIRECTORY) {
            directory = resolve_word(word, next, directory, a);
            next = EXPECT_DATA;
        } else if (next == EXPECT_LOCK_FILE) {
            next = strchr("-0123456789", word[0]) == NULL ? EXPECT_PROGRAM : next;
        } else if (next != EXPECT_DATA && strchr("-0123456789", word[0]) == NULL &&
                   strchr(word, '=') == NULL && !is_value_of_option(word, before, next, a)) {
            found = find_exposed_path(resolve_word(word, next, directory, a), DEMAND_PROGRAM, a);
            next = next == EXPECT_PROGRAM ? expected_after(word) : EXPECT_DATA;
        }
    }
    return found;
}

const struct exposure *find_exposed_program(const char *line, const char *directory,
                                            struct arena *a)
{
    return search_line(line, directory, 0, a);
}
