#include "resources/types/systemd/standby.h"

#include <glob.h>
#include <grp.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/array.h"
#include "base/error.h"
#include "base/format/scan.h"
#include "base/text.h"
#include "resources/driver/program.h"
#include "resources/driver/standby_config_test.h"
#include "resources/driver/standby_question.h"
#include "resources/driver/standby_service.h"
#include "resources/types/systemd/gate.h"

/* The standby check reports only the first finding of the most severe kind. */
enum finding { FINDING_MISSING, FINDING_UNSURE, FINDING_SKIPPED, FINDING_COUNT };
static const char *findings[FINDING_COUNT];

static void record_finding(struct driver *d, const struct service *s, enum finding kind,
                           const char *text)
{
    static const char *const prefixes[] = {"", STANDBY_UNSURE, STANDBY_SKIPPED};

    if (kind == FINDING_MISSING && s->need_daemon_reload) /* A start would reload the unit first. */
        kind = FINDING_UNSURE;
    if (text != NULL && findings[kind] == NULL &&
        (kind == FINDING_MISSING || start_check_is_thorough(d->question)))
        findings[kind] =
            arena_printf(&d->call, "%sin the unit %s, %s", prefixes[kind], s->id, text);
}

static void record_missing_prerequisite(struct driver *d, const struct service *s, const char *lack,
                                        bool is_sure)
{
    record_finding(d, s, is_sure ? FINDING_MISSING : FINDING_UNSURE, lack);
}

static bool is_account_name(const char *account)
{
    return account[strspn(account, "0123456789")] != '\0';
}

static const char *find_missing_group(const char *group, struct arena *a)
{
    if (!is_account_name(group) || getgrnam(group) != NULL)
        return NULL;
    return arena_printf(a, "the user group %s does not exist", group);
}

static const char *find_missing_account(const struct service *s, struct arena *a)
{
    const char *lack =
        !s->dynamic_user && is_account_name(s->user) ? standby_check_user_exists(s->user, a) : NULL;

    if (lack == NULL && !s->dynamic_user)
        lack = find_missing_group(s->group, a);
    for (const char **group = s->supplementary_groups; lack == NULL && *group != NULL; group++)
        lack = find_missing_group(*group, a);
    return lack;
}

/* systemd searches fixed directories, not PATH. For a missing program, return the last path. */
static const char *resolve_program(const struct service *s, const char *program, struct arena *a)
{
    static const char *const fixed[] = {"/usr/local/sbin", "/usr/local/bin", "/sbin", "/bin",
                                        "/usr/sbin",       "/usr/bin",       NULL};
    const char *const *dir = s->exec_search_path[0] != NULL ? s->exec_search_path : fixed;
    const char *path = program;

    for (; program[0] != '/' && *dir != NULL; dir++)
        if (access(path = arena_printf(a, "%s/%s", *dir, program), X_OK) == 0)
            break;
    return path;
}

static bool unit_pulls_in_service_or_mount(const struct service *s)
{
    const char **const lists[] = {s->required, s->wants, s->binds_to};

    for (size_t i = 0; i < COUNT(lists); i++)
        for (const char **name = lists[i]; *name != NULL; name++)
            if (service_has_suffix(*name, ".service") ||
                (service_has_suffix(*name, ".mount") && strcmp(*name, "-.mount") != 0 &&
                 strcmp(*name, "tmp.mount") != 0)) /* PrivateTmp= pulls in tmp.mount. */
                return true;
    return false;
}

static void check_program(struct driver *d, const struct service *s,
                          const struct service_commands *commands, bool may_appear)
{
    if (commands->program == NULL)
        return;
    const char *path = resolve_program(s, commands->program, &d->call);
    bool is_sure = !(may_appear || commands->has_optional_before) || path_is_system_program(path);

    record_missing_prerequisite(d, s, standby_check_program(d->question, path, &d->call),
                                is_sure && !s->has_own_mounts);
}

static bool directory_is_created_by_systemd(const struct service *s, const char *path)
{
    for (size_t i = 0; i < COUNT(s->directories); i++)
        for (const char **name = s->directories[i]; *name != NULL; name++)
            if (strstr(path, *name) != NULL)
                return true;
    return false;
}

static bool unit_has_own_root_directory(const struct service *s)
{
    return s->root_directory[0] != '\0' || s->root_image[0] != '\0' ||
           s->extension_directories[0] != NULL;
}

/* systemd reads the environment files itself, before each command. It prefixes an optional
 * WorkingDirectory with "!", so that path is not absolute, and is skipped. */
static void check_files(struct driver *d, const struct service *s, bool may_appear)
{
    const struct value *q = d->question;
    glob_t found;

    for (const char **file = s->environment_files; *file != NULL; file++) {
        if (glob(*file, 0, NULL, &found) == 0)
            globfree(&found);
        else
            record_missing_prerequisite(
                d, s, standby_check_file_exists(q, "the environment file", *file, &d->call),
                !may_appear);
    }
    if (unit_has_own_root_directory(s)) {
        record_finding(d, s, FINDING_SKIPPED,
                       "only a start can check the files in its own root directory");
        return;
    }
    if (!directory_is_created_by_systemd(s, s->working_directory))
        record_missing_prerequisite(
            d, s,
            standby_check_file_exists(q, "the working directory", s->working_directory, &d->call),
            !may_appear && !s->has_own_mounts);
    check_program(d, s, &s->exec_start_pre, may_appear);
    check_program(d, s, &s->exec_start, may_appear || s->exec_start_pre.any);
}

/* Get the path that must appear for systemd to load `unit`. A mount needs no file: its unit exists
 * while the directory that its name spells is mounted. */
static const char *unit_source_path(const char *unit, struct arena *a)
{
    if (!service_has_suffix(unit, ".mount"))
        return arena_printf(a, "/etc/systemd/system/%s", unit);
    char *path = arena_printf(a, "/%.*s", (int)(strrchr(unit, '.') - unit), unit), *to = path;
    for (const char *from = path; *from != '\0'; from++) {
        if (strncmp(from, "\\x", 2) == 0 && strspn(from + 2, "0123456789abcdef") >= 2) {
            *to++ = (char)strtoul(arena_strndup(a, from + 2, 2), NULL, 16);
            from += 3;
        } else {
            *to++ = (char)(*from == '-' ? '/' : *from);
        }
    }
    *to = '\0';
    return path;
}

/* Check the accounts and files of a unit and of those that it requires (`depth` above 0). The
 * latter may be resources whose own dependencies provide the missing files. */
static void check_unit(struct driver *d, struct manager *m, const struct service *s, unsigned depth)
{
    enum { DEPTH_MAX = 3 }; /* Units may require each other. */
    const char **const lists[] = {s->required, s->binds_to, s->requisite};
    struct arena *a = &d->call;
    struct service other;

    record_missing_prerequisite(d, s, find_missing_account(s, a), true);
    check_files(d, s, depth > 0 || unit_pulls_in_service_or_mount(s));
    for (size_t i = 0; depth < DEPTH_MAX && i < COUNT(lists); i++) {
        for (const char **name = lists[i]; *name != NULL; name++) {
            const char *lack = arena_printf(a, "the required unit %s", *name);

            if (service_read(m, *name, a, &other) < 0)
                record_finding(d, s, FINDING_SKIPPED, arena_printf(a, "%s was not checked", lack));
            else if (strcmp(other.load_state, "loaded") != 0)
                record_missing_prerequisite(
                    d, s, arena_printf(a, "%s cannot be loaded (%s)", lack, other.load_state),
                    !driver_provider_may_create(d, unit_source_path(*name, a)));
            else if (service_is_up(&other))
                continue;
            else if (lists[i] == s->requisite || service_has_suffix(*name, ".device"))
                record_missing_prerequisite(d, s, arena_printf(a, "%s is not active", lack), false);
            else
                check_unit(d, m, &other, depth + 1);
        }
    }
}

static const char *condition_text(const struct service_condition *c, bool is_negated,
                                  struct arena *a)
{
    return arena_printf(a, "%s=%s%s", c->name, is_negated ? "!" : "", c->parameter);
}

static bool condition_is_met(const char *condition)
{
    const struct program test = {
        .argv = (const char *const[]){"systemd-analyze", "condition", condition, NULL},
        .environment = (const char *const[]){"SYSTEMD_LOG_LEVEL=emerg", NULL},
        .limit_ms = DRIVER_SILENCE_MS / 4};
    struct program_result result;

    program_run(&test, &result);
    return result.status == 0;
}

/* Get the kind of finding for a unit condition; FINDING_COUNT if it is met. systemd-analyze exits
 * with 1 for its own errors too, so a condition fails only if its opposite is met. */
static enum finding evaluate_condition(struct driver *d, const struct service *s,
                                       const struct service_condition *c)
{
    bool is_path = c->parameter[0] == '/';

    if (strncmp(c->parameter, PERMITS "/", strlen(PERMITS "/")) == 0)
        return FINDING_COUNT;
    if (strchr(c->parameter, '%') != NULL || strstr(c->name, "Environment") != NULL ||
        strstr(c->name, "Credential") != NULL ||
        (is_path && driver_provider_may_create(d, c->parameter)))
        return FINDING_SKIPPED;
    if (condition_is_met(condition_text(c, c->is_negated, &d->call)))
        return FINDING_COUNT;
    if (!condition_is_met(condition_text(c, !c->is_negated, &d->call)))
        return FINDING_SKIPPED;
    return is_path && unit_pulls_in_service_or_mount(s) ? FINDING_UNSURE : FINDING_MISSING;
}

static void add_condition_finding(struct driver *d, const struct service *s,
                                  const struct service_condition *c, enum finding kind)
{
    if (c != NULL && kind != FINDING_COUNT)
        record_finding(d, s, kind,
                       arena_printf(&d->call, "%s %s", condition_text(c, c->is_negated, &d->call),
                                    kind == FINDING_SKIPPED ? "can be checked only by a start"
                                                            : "is not met"));
}

/* Check the unit's conditions or asserts. Of those prefixed with "|", only one must be met. */
static void check_conditions(struct driver *d, const struct service *s, const char *prefix)
{
    const struct service_condition *trigger = NULL;
    enum finding best = FINDING_MISSING;

    for (const struct service_condition *c = s->conditions; c != NULL; c = c->next) {
        if (strncmp(c->name, prefix, strlen(prefix)) != 0)
            continue;
        enum finding kind = evaluate_condition(d, s, c);
        if (!c->is_trigger) {
            add_condition_finding(d, s, c, kind);
        } else if (kind >= best) {
            best = kind;
            trigger = c;
        }
    }
    add_condition_finding(d, s, trigger, best);
}

/* An ExecStartPre with the service's own program only tests the configuration. */
static bool may_prepare_files(const struct service *s)
{
    const struct service_commands *before = &s->exec_start_pre;

    return unit_pulls_in_service_or_mount(s) ||
           (before->any && (before->program == NULL || before->has_optional_before ||
                            strcmp(before->program, s->exec_start.program) != 0));
}

/* systemd creates these directories, and gives them to the unit's user. */
static const char *const *list_managed_directories(const struct service *s, struct arena *a)
{
    enum { DIRECTORIES_MAX = 16 };
    static const char *const parents[] = {"/run", "/var/lib", "/var/cache", "/var/log", "/etc"};
    const char **paths = arena_alloc(a, (DIRECTORIES_MAX + 1) * sizeof *paths);
    unsigned count = 0;

    for (size_t i = 0; i < COUNT(parents); i++)
        for (const char **name = s->directories[i]; *name != NULL && count < DIRECTORIES_MAX;
             name++)
            paths[count++] = arena_printf(a, "%s/%s", parents[i], *name);
    return paths;
}

static void check_libraries(struct driver *d, const struct service *s)
{
    struct arena *a = &d->call;
    const char *program = resolve_program(s, s->exec_start.program, a);
    const struct standby_service service = {.question = d->question,
                                            .user = s->dynamic_user ? "nobody" : s->user,
                                            .group = s->dynamic_user ? "" : s->group,
                                            .supplementary_groups = s->supplementary_groups,
                                            .environment = s->environment,
                                            .environment_files = s->environment_files,
                                            .working_directory = s->working_directory,
                                            .may_prepare =
                                                may_prepare_files(s) || s->has_own_mounts};

    record_missing_prerequisite(d, s, standby_check_libraries(&service, program, a), true);
}

static const char *join_words(const char *text, const char *const *words, struct arena *a)
{
    for (; *words != NULL; words++)
        text = arena_printf(a, "%s %s", text, *words);
    return text;
}

/* An ExecStartPre with the service's own program only tests the configuration. */
static const char *describe_preparation(const struct service *s, struct arena *a)
{
    const char *text = "";

    for (const struct service_command *c = s->start_pre_list; c != NULL; c = c->next)
        if (strcmp(c->program, s->exec_start.program) != 0)
            text = join_words(text, c->arguments, a);
    return text;
}

/* ExecStartPre may do anything, so it is never run. */
static void check_configuration(struct driver *d, const struct service *s)
{
    struct arena *a = &d->call;
    const char **words = s->exec_start.arguments;
    size_t count = 0;

    while (words[count] != NULL)
        count++;
    words = memcpy(arena_alloc(a, (count + 2) * sizeof *words), words, count * sizeof *words);
    words[0] = resolve_program(s, s->exec_start.program, a);
    bool is_shell = count >= 3 && name_is_in_list(basename(words[0]), "sh bash dash") &&
                    words[1][0] == '-' && strchr(words[1], 'c') != NULL;
    const struct standby_service service = {.question = d->question,
                                            .user = s->dynamic_user ? "nobody" : s->user,
                                            .group = s->dynamic_user ? "" : s->group,
                                            .supplementary_groups = s->supplementary_groups,
                                            .environment = s->environment,
                                            .environment_files = s->environment_files,
                                            .working_directory = s->working_directory,
                                            .managed_directories = list_managed_directories(s, a)};
    const struct config_test test = {
        .service = &service,
        .unit_command = unit_has_own_root_directory(s) ? NULL : words,
        .shell_text = is_shell && !unit_has_own_root_directory(s) ? words[2] : NULL,
        .preparation = describe_preparation(s, a),
        .starts_unprepared = !is_shell && !s->dynamic_user && !may_prepare_files(s),
        .sees_other_files = s->has_own_mounts};
    const char *result = standby_test_configuration(&test, a);

    if (result != NULL && scan_text(&result, STANDBY_SKIPPED))
        record_finding(d, s, FINDING_SKIPPED, result);
    else if (result != NULL && scan_text(&result, STANDBY_UNSURE))
        record_finding(d, s, FINDING_UNSURE, result);
    else
        record_finding(d, s, FINDING_MISSING, result);
}

enum driver_outcome check_unit_prereqs(struct driver *d, struct manager *m, const struct service *s)
{
    if (unit_drop_in_is_overridden(s, &d->call))
        record_missing_prerequisite(
            d, s, "another file overrides zz-holdfast.conf: see `systemctl cat`", true);
    check_unit(d, m, s, 0);
    check_conditions(d, s, "Condition");
    check_conditions(d, s, "Assert");
    if (s->exec_condition.any)
        record_finding(d, s, FINDING_SKIPPED, "ExecCondition= is run only by a start");
    if (!unit_has_own_root_directory(s) && s->exec_start.program != NULL && !s->need_daemon_reload)
        check_libraries(d, s);
    if (findings[FINDING_MISSING] == NULL && s->exec_start.program != NULL)
        check_configuration(d, s);
    for (unsigned kind = 0; kind < FINDING_COUNT; kind++)
        if (findings[kind] != NULL)
            return driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_FOUND, "%s", findings[kind]);
    return DRIVER_DONE;
}
