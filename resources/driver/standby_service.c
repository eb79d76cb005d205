/* Observes a service's certificates, directories and user. */
#include "resources/driver/standby_service.h"

#include <errno.h>
#include <glob.h>
#include <grp.h>
#include <inttypes.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/os/spawn.h"
#include "base/text.h"
#include "resources/driver/standby_certificate.h"
#include "resources/driver/standby_paths.h"
#include "resources/driver/standby_question.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/os/environment_file.h"
#include "resources/os/foreign_text.h"

/* The daemon reads 10 KiB of a check's output. */
enum { OBSERVATIONS_MAX = 96, TEXTS_MAX = 12, TEXT_BYTES_MAX = 350 };
enum { CERTIFICATES_MAX = 64, OBSERVE_MS = 3000, GROUPS_MAX = 1024 };

struct observer {
    const struct standby_service *service;
    struct arena a;
    struct observation {
        uint64_t key, value;
        const char *text;
    } seen[OBSERVATIONS_MAX];
    unsigned count, certificates;
};

static bool is_set(const char *text)
{
    return text != NULL && text[0] != '\0';
}

void standby_allow_for_earlier_commands(struct standby_service *s, const char *line)
{
    if (strpbrk(line, ";|\n") == NULL && strstr(line, "&&") == NULL)
        return;
    s->has_earlier_commands = true;
    s->may_prepare |= !is_set(s->user) || strcmp(s->user, "root") == 0;
}

/* The group's write bit also stands for the entries of an ACL. */
static bool only_root_may_change(const char *path)
{
    struct stat file;

    return lstat(path, &file) == 0 && file.st_uid == 0 &&
           ((file.st_mode & (S_IWGRP | S_IWOTH)) == 0 ||
            (S_ISDIR(file.st_mode) && (file.st_mode & S_ISVTX) != 0));
}

bool standby_may_run_as(uid_t uid, const char *real_path)
{
    char path[PATH_MAX];

    if (uid != 0)
        return true;
    snprintf(path, sizeof path, "%s", real_path);
    for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0')
        if (!only_root_may_change(path))
            return false;
    return true;
}

static bool join_groups(const char *const *names)
{
    gid_t groups[GROUPS_MAX];

    if (names == NULL || *names == NULL)
        return true;
    int count = getgroups(GROUPS_MAX, groups);

    for (; *names != NULL; names++) {
        const struct group *named = getgrnam(*names);

        if (named == NULL || count < 0 || count == GROUPS_MAX)
            return false;
        groups[count++] = named->gr_gid;
    }
    return setgroups((size_t)count, groups) == 0;
}

bool standby_become_service_user(const struct standby_service *s)
{
    const struct passwd *account = is_set(s->user) ? getpwnam(s->user) : NULL;
    const struct group *named = is_set(s->group) ? getgrnam(s->group) : NULL;

    if (account == NULL || (geteuid() != 0 && account->pw_uid == geteuid()))
        return !is_set(s->user) || account != NULL;
    uid_t uid = account->pw_uid;
    gid_t gid = named != NULL ? named->gr_gid : account->pw_gid;
    return initgroups(s->user, gid) == 0 && join_groups(s->supplementary_groups) &&
           setgid(gid) == 0 && setuid(uid) == 0;
}

void standby_load_service_environment(const struct standby_service *s)
{
    char problem[200];

    for (const char *const *entry = s->environment; entry != NULL && *entry != NULL; entry++)
        putenv((char *)(uintptr_t)*entry);
    for (const char *const *file = s->environment_files; file != NULL && *file != NULL; file++) {
        const char *path = *file + (**file == '-');
        struct stat kind;

        /* Reading a named pipe would block, or take what was meant for a start. */
        if (stat(path, &kind) == 0 && S_ISREG(kind.st_mode))
            environment_file_load(path, problem, sizeof problem);
    }
}

/* Of several observations of one subject, the first with a `text` counts. */
static void record(struct observer *o, const char *aspect, const char *subject, uint64_t value,
                   const char *text)
{
    const char *name = arena_printf(&o->a, "%s %s", aspect, subject);
    const struct observation next = {digest_bytes(name, strlen(name)), value, text};
    unsigned i = 0;

    while (i < o->count && o->seen[i].key != next.key)
        i++;
    if (i == o->count && o->count < OBSERVATIONS_MAX)
        o->seen[o->count++] = next;
    else if (i < o->count && o->seen[i].text == NULL)
        o->seen[i] = next;
}

static void record_fault(struct observer *o, const char *aspect, const char *subject,
                         const char *fault)
{
    record(o, aspect, subject, fault != NULL, fault);
}

/* A path from a configuration file is not quoted, because every user may read the text. */
static const char *describe(struct observer *o, const char *what, const struct named_path *p,
                            const char *path)
{
    if (p == NULL || p->file == NULL)
        return arena_printf(&o->a, "the %s %s", what, path);
    return arena_printf(&o->a, "the %s in line %u of %s", what, p->line, p->file);
}

/* --------------------------------------------------------------- certificates */

/* The subject is the file that names the certificate, since each node may have its own. */
static void observe_certificate(struct observer *o, const struct named_path *p, const char *path)
{
    const char *pem =
        o->certificates < CERTIFICATES_MAX ? standby_read_text_file(path, &o->a) : NULL;
    const char *fault = NULL;
    int64_t expiry;
    char day[32];
    struct tm utc;

    o->certificates += pem != NULL;
    if (pem == NULL || !certificate_read_expiry(pem, &expiry))
        return;
    if (expiry < time(NULL) && gmtime_r(&(time_t){(time_t)expiry}, &utc) != NULL &&
        strftime(day, sizeof day, "%Y-%m-%d", &utc) > 0)
        fault = arena_printf(&o->a, "%s expired on %s", describe(o, "certificate", p, path), day);
    record_fault(o, "certificate", p->file != NULL ? p->file : "", fault);
}

/* HAProxy's `crt` may name a directory. */
static void observe_certificates_in(struct observer *o, const struct named_path *p)
{
    glob_t found;

    if (glob(arena_printf(&o->a, "%s/*", p->path), 0, NULL, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++)
        observe_certificate(o, p, found.gl_pathv[i]);
    globfree(&found);
}

/* ------------------------------------------------------- files and directories */

/* Services do not write to these directories, or their contents exist only while a service runs. */
static bool is_system_or_volatile(const char *path)
{
    static const char *const places[] = {"/bin",  "/boot",     "/dev",    "/etc", "/lib",
                                         "/proc", "/run",      "/sbin",   "/sys", "/tmp",
                                         "/usr",  "/var/lock", "/var/run"};

    for (size_t i = 0; i < COUNT(places); i++)
        if (path_is_within(path, places[i]))
            return true;
    return path[strspn(path, "/")] == '\0';
}

static int access_error(const char *path, int mode)
{
    return access(path, mode) == 0 ? 0 : errno;
}

static const char *parent_of(struct observer *o, const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == path ? "/" : arena_strndup(&o->a, path, (size_t)(slash - path));
}

static const char *nearest_existing(struct observer *o, const char *path)
{
    while (access_error(path, F_OK) == ENOENT && strcmp(path, "/") != 0)
        path = parent_of(o, path);
    return path;
}

static bool is_managed(const struct observer *o, const char *path)
{
    for (const char *const *dir = o->service->managed_directories; dir != NULL && *dir != NULL;
         dir++)
        if (path_is_within(path, *dir))
            return true;
    return false;
}

/* Return whether a start may create `path`, or change its permissions. */
static bool may_change(const struct observer *o, const char *path)
{
    return o->service->may_prepare || is_managed(o, path) ||
           value_is_true(o->service->question, "follows_group") ||
           dependency_may_create_path(o->service->question, path);
}

static const char *describe_denial(struct observer *o, const char *verb, const char *object)
{
    return arena_printf(&o->a, "the user %s may not %s %s",
                        is_set(o->service->user) ? o->service->user : "root", verb, object);
}

static void observe_access(struct observer *o, const char *path, int mode, const char *verb,
                           const char *object)
{
    int error = access_error(path, mode);

    if (error == 0 || (error == EACCES && !may_change(o, path)))
        record_fault(o, verb, path, error != 0 ? describe_denial(o, verb, object) : NULL);
}

/* `must_exist`: the service would not create the directory, even if its user could. */
static void observe_writing(struct observer *o, const char *path, const char *object,
                            bool must_exist)
{
    if (is_system_or_volatile(path) || dependency_may_create_path(o->service->question, path))
        return;
    const char *existing = nearest_existing(o, path);
    int error = access_error(existing, W_OK);

    if (error == EROFS && (existing == path || !o->service->may_prepare))
        record_fault(o, "write to", path,
                     arena_printf(&o->a, "%s is on a read-only file system", object));
    else if (existing == path)
        observe_access(o, path, W_OK, "write to", object);
    else if ((must_exist || error == EACCES) && !may_change(o, path))
        record_fault(o, "write to", path, arena_printf(&o->a, "%s does not exist", object));
}

static bool names_output_file(const struct named_path *p)
{
    const char *dot = strrchr(p->path, '.');

    return strcmp(p->keyword, ">") == 0 ||
           (dot != NULL && (strcmp(dot, ".log") == 0 || strcmp(dot, ".pid") == 0));
}

/* Many programs create the directories of their logs. These do not, and neither does a shell. */
static bool needs_existing_directory(const struct observer *o, const struct named_path *p)
{
    if (o->service->has_earlier_commands)
        return false;
    return strcmp(p->keyword, ">") == 0 ||
           (o->service->name != NULL && name_is_in_list(o->service->name, "apache2 httpd nginx"));
}

/* A service may have created such a file on the owner. Without a record of its start, only the
 * name can tell. */
static bool may_be_own_data(const char *path)
{
    const char *dot = strrchr(strrchr(path, '/'), '.');
    bool is_variable = path_is_within(path, "/var") && !path_is_within(path, "/var/www");

    if (path_is_within(path, "/etc") || path_is_within(path, "/usr"))
        return false;
    if (dot == NULL ? is_variable
                    : name_is_in_list(dot + 1, "aof dat db lock out rdb sock sqlite sqlite3 state"))
        return true;
    return is_system_or_volatile(path) || path_is_within(path, "/var/cache") ||
           path_is_within(path, "/var/log");
}

static void observe_named_path(const struct named_path *p, void *data)
{
    struct observer *o = data;
    struct stat file;
    int error = stat(p->path, &file) == 0 ? 0 : errno;

    if (error == 0 && S_ISDIR(file.st_mode)) {
        if (strcmp(p->keyword, "crt") == 0)
            observe_certificates_in(o, p);
        observe_writing(o, p->path, describe(o, "directory", p, p->path), false);
    } else if (names_output_file(p)) {
        const char *directory = parent_of(o, p->path);

        observe_writing(
            o, directory,
            describe(o, p->file != NULL ? "directory of the file" : "directory", p, directory),
            needs_existing_directory(o, p));
    } else if (error == EACCES || (error == 0 && S_ISREG(file.st_mode))) {
        observe_access(o, p->path, R_OK, "read", describe(o, "file", p, p->path));
        if (!path_is_within(p->path, "/proc") && !path_is_within(p->path, "/sys"))
            observe_certificate(o, p, p->path);
    } else if (error == ENOENT && p->file == NULL && !may_be_own_data(p->path) &&
               !may_change(o, p->path)) {
        record_fault(o, "read", p->path,
                     arena_printf(&o->a, "the file %s does not exist", p->path));
    }
}

static void observe_own_directories(struct observer *o)
{
    const char *path = o->service->working_directory;

    if (path != NULL && path[0] == '/' && !path_is_on_group_mount(o->service->question, path)) {
        observe_access(o, path, X_OK, "enter", describe(o, "directory", NULL, path));
        observe_writing(o, path, describe(o, "directory", NULL, path), false);
    }
    for (const char *const *dir = o->service->managed_directories; dir != NULL && *dir != NULL;
         dir++)
        observe_writing(o, *dir, describe(o, "directory", NULL, *dir), false);
}

/* ------------------------------------------------------------------- the user */

static bool owns_file_near_top(struct observer *o, const char *mount_point, uid_t uid)
{
    static const char *const levels[] = {"", "/*"};
    bool owns = false;
    struct stat file;
    glob_t found;

    for (size_t i = 0; i < COUNT(levels) && !owns; i++) {
        if (glob(arena_printf(&o->a, "%s%s", mount_point, levels[i]), GLOB_NOSORT, NULL, &found) !=
            0)
            continue;
        for (size_t k = 0; k < found.gl_pathc && !owns; k++)
            owns = lstat(found.gl_pathv[k], &file) == 0 && file.st_uid == uid;
        globfree(&found);
    }
    return owns;
}

/* A standby cannot see the group's file systems. So the owner reports the UID only if it matters
 * there, and a standby reports it always. */
static void observe_uid(struct observer *o)
{
    const struct standby_service *s = o->service;
    const char *user = s->data_user != NULL ? s->data_user : s->user;
    const struct passwd *account = is_set(user) ? getpwnam(user) : NULL;

    if (account == NULL || account->pw_uid == 0)
        return;
    uid_t uid = account->pw_uid;
    VALUE_EACH (mount, value_get(s->question, "mounts")) {
        if (mount->type != VALUE_STR ||
            (value_is_true(s->question, "runs_here") && !owns_file_near_top(o, mount->str, uid)))
            continue;
        record(o, "uid", mount->str, uid,
               arena_printf(&o->a, "the user %s has the UID %u, and would not own its files in %s",
                            user, (unsigned)uid, mount->str));
    }
}

static void print_line(uint64_t key, uint64_t value, const char *text)
{
    char line[TEXT_BYTES_MAX + 1];

    snprintf(line, sizeof line, "%s", text);
    foreign_text_sanitize(line, sizeof line);
    dprintf(STDOUT_FILENO, STANDBY_SEEN "%" PRIx64 " %" PRIu64 " %s\n", key, value, line);
}

void standby_print_observation(const char *subject, uint64_t value, const char *text)
{
    print_line(digest_bytes(subject, strlen(subject)), value, text);
}

static void print_observations(const struct observer *o)
{
    unsigned texts = 0;

    for (const struct observation *seen = o->seen; seen < o->seen + o->count; seen++)
        print_line(seen->key, seen->value,
                   seen->text != NULL && texts++ < TEXTS_MAX ? seen->text : "");
}

void standby_observe_service(const struct standby_service *s)
{
    bool is_due = value_is_true(s->question, "observe") && !value_is_true(s->question, "observed");
    struct spawn child = {0};

    if (is_due && spawn_fork(&child, &(struct spawn_plan){.limit_ms = OBSERVE_MS})) {
        struct observer o = {.service = s};

        if (!standby_become_service_user(s))
            _exit(0);
        observe_own_directories(&o);
        observe_uid(&o);
        standby_visit_paths(s, &(struct path_visitor){.path = observe_named_path, .data = &o},
                            &o.a);
        print_observations(&o);
        _exit(0);
    }
    spawn_wait(&child, SPAWN_FOREVER);
}
