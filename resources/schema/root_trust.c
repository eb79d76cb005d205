#include "resources/schema/root_trust.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/secret.h"
#include "base/text.h"

/* The group's write bit also stands for the entries of an ACL. In a sticky directory, nobody else
 * can replace what root owns. */
static bool is_open_to_other_users(const char *path)
{
    struct stat file;

    if (lstat(path, &file) != 0)
        return false;
    if (file.st_uid != 0)
        return true;
    if (S_ISLNK(file.st_mode) || (S_ISDIR(file.st_mode) && (file.st_mode & S_ISVTX) != 0))
        return false;
    return (file.st_mode & S_IWOTH) != 0 || ((file.st_mode & S_IWGRP) != 0 && file.st_gid != 0);
}

static const char *find_open_component(const char *path, struct arena *a)
{
    char *rest = arena_printf(a, "%s", path);

    for (char *slash; (slash = strrchr(rest, '/')) != NULL; *slash = '\0')
        if (is_open_to_other_users(rest))
            return rest;
    return NULL;
}

const char *find_path_open_to_other_users(const char *path, struct arena *a)
{
    char real[PATH_MAX];

    if (path[0] != '/')
        return NULL;
    const char *open = find_open_component(path, a);

    return open == NULL && realpath(path, real) != NULL ? find_open_component(real, a) : open;
}

/* ------------------------------------------------------------------ commands */

/* Return whether the program `word` runs a later word of the command. */
static bool runs_later_word(const char *word)
{
    const char *name = strrchr(word, '/') != NULL ? strrchr(word, '/') + 1 : word;

    return name_is_in_list(name, ". bash dash env exec ionice java nice node nohup perl php ruby "
                                 "sh source timeout") ||
           text_starts_with(name, "python");
}

/* Look at the program of each simple command in `line`. Its other words may be the service's data,
 * which the service's user is meant to change. */
static const char *find_open_program(const char *line, const char **ret_program, struct arena *a)
{
    for (char *commands = arena_printf(a, "%s", line); commands != NULL;) {
        char *words = strsep(&commands, ";|&\n()`");

        for (const char *word; (word = strsep(&words, " \t\"'")) != NULL;) {
            const char *open = find_path_open_to_other_users(word, a);
            bool is_argument = strchr("-0123456789", word[0]) != NULL || strchr(word, '=') != NULL;

            *ret_program = word;
            if (open != NULL)
                return open;
            if (!is_argument && !runs_later_word(word))
                break;
        }
    }
    return NULL;
}

const char *describe_untrusted_command(const char *property, const char *line,
                                       const char *user_property, struct arena *a)
{
    const char *program, *open = find_open_program(line, &program, a);

    if (open == NULL)
        return NULL;
    return arena_printf(a,
                        "%s runs %s as root, but another user can change %s, and so become root: "
                        "set %s, or let only root change that",
                        property, program, open, user_property);
}

/* ------------------------------------------------------------------ resources */

struct subject {
    const struct type *type;
    const struct value *properties;
    struct arena *a;
};

static const char *text_of(const struct subject *s, const char *name)
{
    const struct type_property *p = type_find_property(s->type, name);

    return p != NULL && p->kind == TYPE_SZ ? type_get_text(s->type, s->properties, name, s->a) : "";
}

static const char *const *items_of(const struct subject *s, const char *name)
{
    static const char *const none[] = {NULL};

    return type_find_property(s->type, name) != NULL
               ? type_get_strings(s->type, s->properties, name, s->a)
               : none;
}

static bool is_root(const char *user)
{
    return user[0] == '\0' || strcmp(user, "root") == 0 || strcmp(user, "0") == 0;
}

/* The User and the commands of a container are those within it. */
static bool service_runs_as_root(const struct subject *s)
{
    return s->type->is_container || is_root(text_of(s, "User"));
}

static const char *describe_commands(const struct subject *s)
{
    static const char *const checks[] = {"CheckCommand", "ReadyCommand"};
    static const char *const own[] = {"CommandLine", "StopCommand", "ControlCommand",
                                      "ScriptFilepath"};
    const char *checker = text_of(s, "CheckUser"), *risk = NULL;
    bool root_checks = checker[0] != '\0' ? is_root(checker) : service_runs_as_root(s);
    bool root_serves = !s->type->is_container && service_runs_as_root(s);

    for (size_t i = 0; root_checks && risk == NULL && i < COUNT(checks); i++)
        risk = describe_untrusted_command(checks[i], text_of(s, checks[i]), "CheckUser", s->a);
    for (size_t i = 0; root_serves && risk == NULL && i < COUNT(own); i++)
        risk = describe_untrusted_command(own[i], text_of(s, own[i]), "User", s->a);
    return risk;
}

/* Root reads the file, and hands its text to the service. A service's user may own the file, but
 * must not be able to put a link to another one in its place. */
static const char *describe_read_file(const struct subject *s, const char *property,
                                      const char *path)
{
    if (path == NULL || path[0] != '/')
        return NULL;
    const char *directory = arena_strndup(s->a, path, (size_t)(strrchr(path, '/') - path));
    bool root_uses_text = strcmp(property, "Secrets") != 0 && service_runs_as_root(s);
    const char *open = find_path_open_to_other_users(root_uses_text ? path : directory, s->a);

    if (open == NULL)
        return NULL;
    return arena_printf(s->a,
                        "root reads %s for %s, but another user can change %s, and so put any text "
                        "or file in its place: let only root change that",
                        path, property, open);
}

const char *describe_untrusted_file(const struct type *t, const struct value *properties,
                                    struct arena *a)
{
    const struct subject s = {t, properties, a};
    const char *risk = describe_commands(&s);

    for (const char *const *item = items_of(&s, "EnvironmentFiles"); risk == NULL && *item != NULL;
         item++)
        risk = describe_read_file(&s, "EnvironmentFiles", *item + (**item == '-'));
    for (const char *const *item = items_of(&s, "Secrets"); risk == NULL && *item != NULL; item++)
        if (strchr(*item, '=') != NULL)
            risk = describe_read_file(&s, "Secrets", secret_path(strchr(*item, '=') + 1));
    return risk;
}
