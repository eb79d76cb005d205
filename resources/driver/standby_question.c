#include "resources/driver/standby_question.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"
#include "base/os/script_flaw.h"
#include "base/os/spawn.h"
#include "net/msgpack.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/os/foreign_text.h"
#include "resources/os/host_name.h"
#include "resources/os/privileges.h"

#define GUARD_PREFIX "guard="

enum { LINKS_MAX = 40 };

const struct value *standby_read_check_input(struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;
    const struct value *question;
    char piece[4096];

    for (ssize_t n; (n = read(STDIN_FILENO, piece, sizeof piece)) > 0;)
        bytes_append(&encoded, piece, (size_t)n);
    if (encoded.len == 0 || msgpack_read(encoded.data, encoded.len, a, &question) != 0)
        question = NULL;
    return question;
}

/* Like realpath(), but the path and the targets of its links need not exist. */
static const char *resolve_links(const char *path, struct arena *a)
{
    char *rest = arena_printf(a, "%s", path), target[PATH_MAX];
    const char *done = "";
    unsigned links = 0;

    while (rest != NULL) {
        const char *name = strsep(&rest, "/"), *next = arena_printf(a, "%s/%s", done, name);
        ssize_t len = links < LINKS_MAX ? readlink(next, target, sizeof target) : -1;
        const char *slash = strrchr(done, '/');

        if (len > 0) {
            links++;
            rest = arena_printf(a, "%.*s/%s", (int)len, target, rest != NULL ? rest : "");
            done = target[0] == '/' ? "" : done;
        } else if (strcmp(name, "..") == 0) {
            done = slash != NULL ? arena_strndup(a, done, (size_t)(slash - done)) : "";
        } else if (name[0] != '\0' && strcmp(name, ".") != 0) {
            done = next;
        }
    }
    return done[0] != '\0' ? done : "/";
}

bool path_is_system_program(const char *path)
{
    static const char *const places[] = {"/bin",      "/sbin",          "/usr/bin",
                                         "/usr/sbin", "/usr/local/bin", "/usr/local/sbin"};

    for (size_t i = 0; i < COUNT(places); i++)
        if (path_is_within(path, places[i]))
            return true;
    return false;
}

bool path_is_on_group_mount(const struct value *question, const char *path)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool is_on = false;

    VALUE_EACH (mount, value_get(question, "mounts"))
        if (!is_on && mount->type == VALUE_STR)
            is_on = path_is_within(resolve_links(path, &a), resolve_links(mount->str, &a));
    return is_on;
}

bool dependency_may_create_path(const struct value *question, const char *path)
{
    bool provided = value_is_true(question, "has_maker");
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (path == NULL)
        return provided;
    provided = provided && !path_is_system_program(resolve_links(path, &a));
    return provided || path_is_on_group_mount(question, path);
}

const char *standby_check_file_exists(const struct value *question, const char *what,
                                      const char *path, struct arena *a)
{
    /* Report only a missing file: an NFS server may deny root what the service's user may do. */
    if (path[0] != '/' || access(path, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR) ||
        dependency_may_create_path(question, path))
        return NULL;
    return arena_printf(a, "%s %s does not exist", what, path);
}

const char *standby_check_program(const struct value *question, const char *path, struct arena *a)
{
    struct stat file;

    if (path[0] != '/' || dependency_may_create_path(question, path))
        return NULL;
    if (stat(path, &file) != 0)
        return standby_check_file_exists(question, "the program", path, a);
    bool is_executable =
        S_ISREG(file.st_mode) && (file.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) != 0;
    const char *flaw = is_executable ? script_flaw(path) : "is not executable";
    return flaw != NULL ? arena_printf(a, "the program %s %s", path, flaw) : NULL;
}

/* A child becomes the user, so that the kernel applies ACLs, directories and mount options. */
const char *standby_check_exec_permission(const struct value *question, const char *path,
                                          const char *user, const char *group, struct arena *a)
{
    const struct passwd *account = user[0] != '\0' ? getpwnam(user) : NULL;
    const struct group *named = group[0] != '\0' ? getgrnam(group) : NULL;
    char head[3] = "";
    struct spawn child;

    if (account == NULL || path[0] != '/' || dependency_may_create_path(question, path))
        return NULL;
    uid_t uid = account->pw_uid;
    gid_t gid = named != NULL ? named->gr_gid : account->pw_gid;
    bool is_script = file_read_prefix(path, head, sizeof head) > 0 && strcmp(head, "#!") == 0;
    if (spawn_fork(&child, &(struct spawn_plan){.limit_ms = SPAWN_FOREVER}))
        _exit(initgroups(user, gid) == 0 && setgid(gid) == 0 && setuid(uid) == 0 &&
              access(path, is_script ? R_OK | X_OK : X_OK) != 0 && errno == EACCES);
    if (spawn_wait(&child, SPAWN_FOREVER) && child.status != 1)
        return NULL;
    return arena_printf(a, "the user %s may not execute the program %s", user, path);
}

const char *standby_check_host_name(const char *name)
{
    struct spawn child;

    if (name[0] == '\0')
        return nullptr;
    if (spawn_fork(&child, &(struct spawn_plan){.limit_ms = SPAWN_FOREVER}))
        _exit(host_name_enter(name) ? 0 : errno);
    spawn_wait(&child, SPAWN_FOREVER);
    return child.status == 0 ? nullptr
                             : host_name_describe_error(child.status > 0 ? child.status : EPERM);
}

const char *standby_check_secret_files(const struct value *question, struct arena *a)
{
    const char *lack = NULL;

    VALUE_EACH (file, value_get(question, "secret_files"))
        if (lack == NULL && file->type == VALUE_STR)
            lack = standby_check_file_exists(question, "the secret file", file->str, a);
    return lack;
}

const char *standby_check_user_exists(const char *user, struct arena *a)
{
    if (user[0] == '\0' || getpwnam(user) != NULL)
        return NULL;
    return arena_printf(a, "the user %s does not exist", user);
}

static const char *check_group(const char *group, struct arena *a)
{
    const struct group *entry = getgrnam(group);

    if (entry == NULL)
        return arena_printf(a, "the user group %s does not exist", group);
    if (entry->gr_gid == getgid())
        return NULL;
    return privileges_describe_missing(CAP_SETGID,
                                       arena_printf(a, "change to the user group %s", group), a);
}

const char *standby_check_account(const char *user, const char *group, struct arena *a)
{
    const char *lack = group[0] != '\0' ? check_group(group, a) : NULL;

    if (lack != NULL || user[0] == '\0')
        return lack;
    const struct passwd *account = getpwnam(user);
    if (account == NULL)
        return standby_check_user_exists(user, a);
    bool is_own = account->pw_uid == geteuid();
    if (is_own && geteuid() != 0) /* See exec_become_user_and_group(). */
        return NULL;
    const char *task = arena_printf(a, "change to the user %s", user);
    lack = is_own ? NULL : privileges_describe_missing(CAP_SETUID, task, a);
    return lack != NULL ? lack : privileges_describe_missing(CAP_SETGID, task, a);
}

void standby_print_disk_prediction(const struct disk_report *report)
{
    char why[DISK_WHY_BYTES_MAX + 1];

    snprintf(why, sizeof why, "%.*s", (int)strcspn(report->why, "\n"), report->why);
    foreign_text_sanitize(why, sizeof why);
    printf(GUARD_PREFIX "%u %u %s\n", (unsigned)report->guard, report->flags, why);
}

char *standby_parse_disk_prediction(char *answer, struct disk_report *ret)
{
    *ret = (struct disk_report){.why = ""};
    if (strncmp(answer, GUARD_PREFIX, strlen(GUARD_PREFIX)) != 0)
        return answer;
    char *at = answer + strlen(GUARD_PREFIX), *rest = strchrnul(answer, '\n');
    if (*rest != '\0')
        *rest++ = '\0';
    unsigned long guard = strtoul(at, &at, 10);
    uint32_t flags = (uint32_t)strtoul(at, &at, 10);
    if (guard < DISK_GUARD_COUNT)
        *ret = (struct disk_report){(enum disk_guard)guard, flags, at + strspn(at, " ")};
    return rest;
}
