#include "resources/types/systemd/gate.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/os/process.h"
#include "base/text.h"
#include "resources/driver/daemon_call.h"
#include "resources/driver/secrets.h"
#include "resources/os/host_name.h"
#include "resources/types/systemd/boot_gate.h"
#include "resources/types/systemd/handover.h"
#include "resources/types/systemd/runtime_file.h"
#include "resources/types/systemd/steps/step_gate.h"

#define DROP_IN "zz-holdfast.conf" /* Drop-ins apply in the order of their names. */

const char *permit_path(struct driver *d, const char *unit, const char *suffix)
{
    return arena_printf(&d->call, PERMITS "/%s.%s", unit, suffix);
}

static const char *drop_in_dir(const char *unit, struct arena *a)
{
    return arena_printf(a, RUNTIME_UNITS "/%s.d", unit);
}

static const char *drop_in_path(const char *unit, struct arena *a)
{
    return arena_printf(a, "%s/" DROP_IN, drop_in_dir(unit, a));
}

static int lock_file(const char *path)
{
    if (mkdir(PERMITS, 0755) != 0 && errno != EEXIST)
        return -1;
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    close(fd);
    return -1;
}

/* The lock's descriptor deliberately stays open until the process exits. */
bool unit_reserve_for_driver(struct driver *d, const char *unit)
{
    return lock_file(permit_path(d, unit, "lock")) >= 0;
}

int unit_take_start_lock(struct driver *d, const char *unit)
{
    return lock_file(permit_path(d, unit, "starting"));
}

/* Get the lines that have systemd copy the secrets into the unit's own $CREDENTIALS_DIRECTORY. */
static const char *credential_lines(struct driver *d)
{
    const char *lines = "";

    for (const char **item = driver_list_property(d, "Secrets"); *item != NULL; item++) {
        int len = (int)strcspn(*item, "=");

        lines = arena_printf(&d->call, "%sLoadCredential=%.*s:%s/%.*s\n", lines, len, *item,
                             driver_credentials_dir(), len, *item);
    }
    return lines;
}

const char *unit_pam_path(const char *unit, struct arena *a)
{
    return arena_printf(a, "/etc/pam.d/" PAM_NAME_PREFIX "%016" PRIx64,
                        digest_bytes(unit, strlen(unit)));
}

/* Write the PAM service that gives the unit's commands their HostName, and admits no login. */
static bool write_pam_service(struct driver *d, const char *unit)
{
    char drivers[PATH_MAX];

    return process_get_exe_directory(drivers) &&
           runtime_file_write(unit_pam_path(unit, &d->call),
                              arena_printf(&d->call,
                                           "# Holdfast gives %s its HostName.\n"
                                           "auth required pam_deny.so\n"
                                           "account required pam_permit.so\n"
                                           "session required %s/../pam_holdfast.so %s\n",
                                           unit, drivers, driver_text(d, "HostName")),
                              &d->call);
}

static const char *format_environment_line(struct driver *d, const char *name, const char *value)
{
    if (value == NULL)
        return "";
    char *escaped = arena_alloc(&d->call, 2 * strlen(value) + 1), *to = escaped;

    for (const char *c = value; *c != '\0'; c++) {
        if (strchr("\"\\`$", *c) != NULL)
            *to++ = '\\';
        *to++ = *c;
    }
    *to = '\0';
    return arena_printf(&d->call, "%s=\"%s\"\n", name, escaped);
}

/* systemd reads EnvironmentFile as a glob, which would lose the backslash of a name such as
 * a\x2db.service. An equals sign takes its place, since no unit's name has one. */
static const char *environment_path(struct driver *d, const char *unit)
{
    char *name = arena_strdup(&d->call, unit);

    for (char *c = name; (c = strchr(c, '\\')) != NULL;)
        *c = '=';
    return permit_path(d, name, "env");
}

/* Write the environment variables that a service needs to lock its resource. They are not in the
 * drop-in, which other resources' drivers also write: each change there costs a daemon-reload. */
static bool write_environment(struct driver *d, const char *unit)
{
    const char *text = arena_printf(
        &d->call, "%s%s", format_environment_line(d, "HOLDFAST_RESOURCE", d->resource),
        format_environment_line(d, DAEMON_SOCKET_VARIABLE, getenv(DAEMON_SOCKET_VARIABLE)));

    return (mkdir(PERMITS, 0755) == 0 || errno == EEXIST) &&
           runtime_file_write(environment_path(d, unit), text, &d->call);
}

bool unit_has_drop_in(const char *unit, struct arena *a)
{
    return access(drop_in_path(unit, a), F_OK) == 0;
}

/* With the session class "none", pam_systemd leaves su, runuser and sudo in the unit's cgroup. A
 * logind that does not know the class refuses the session, with the same effect. */
static bool write_drop_in(struct driver *d, const char *unit, enum gate_drop_in kind,
                          const char *more_lines)
{
    const char *path = drop_in_path(unit, &d->call);
    const char *text =
        arena_printf(&d->call,
                     "# Holdfast starts and stops this unit: see `holdfast resource list`.\n"
                     "# To release it, remove this file and run `systemctl daemon-reload`.\n"
                     "[Unit]\n"
                     "AssertPathExists=" PERMITS "/%%n.start\n"
                     "Before=%s\n"
                     "[Service]\n"
                     "Environment=XDG_SESSION_CLASS=none\n"
                     "EnvironmentFile=-%s\n"
                     "Restart=no\n"
                     "RestartForceExitStatus=\n"
                     "StandardInput=file:" PERMITS "/%%n.exec\n%s%s",
                     handover_helper_unit_name(&d->call),
                     strchr(unit, '\\') != NULL ? environment_path(d, unit) : PERMITS "/%n.env",
                     kind == GATE_OWN ? credential_lines(d) : "", more_lines);

    if (kind == GATE_ANY && unit_has_drop_in(unit, &d->call))
        return true;
    if (kind == GATE_OWN) /* The unit may have been a step of a job before. */
        unlink(arena_printf(&d->call, "%s/" STEP_DROP_IN, drop_in_dir(unit, &d->call)));
    if (kind == GATE_OWN && !write_environment(d, unit))
        return false;
    return (mkdir(drop_in_dir(unit, &d->call), 0755) == 0 || errno == EEXIST) &&
           runtime_file_write(path, text, &d->call);
}

static int apply_drop_in(struct driver *d, struct manager *m, struct service *s,
                         enum gate_drop_in kind, const char *more_lines)
{
    const char *unit = s->id;

    if (!write_drop_in(d, unit, kind, more_lines)) {
        snprintf(m->error, sizeof m->error, "cannot write the unit's drop-in: %s", strerror(errno));
        return -EIO;
    }
    /* Try without a daemon-reload: systemd rereads the files of a stopped, unreferenced unit. */
    int rc = service_read(m, unit, &d->call, s);
    if (rc < 0 || (!s->need_daemon_reload && unit_drop_in_is_loaded(s, &d->call)) ||
        (kind == GATE_ANY && unit_drop_in_is_overridden(s, &d->call)))
        return rc;
    driver_log("reloading systemd to apply the drop-in of %s", unit);
    rc = manager_invoke(m, "Reload", "");
    return rc < 0 ? rc : service_read(m, unit, &d->call, s);
}

/* Under User=root, systemd would hand root each StateDirectory and the like, with all its files.
 * Returns one that has another owner, or null. */
static const char *find_directory_of_other_user(const struct service *s, struct arena *a)
{
    static const char *const parents[] = {"/run", "/var/lib", "/var/cache", "/var/log"};
    struct stat found;

    for (size_t i = 0; i < COUNT(parents); i++) {
        for (const char **name = s->directories[i]; *name != nullptr; name++) {
            const char *path = arena_printf(a, "%s/%s", parents[i], *name);

            if (stat(path, &found) == 0 && found.st_uid != 0)
                return path;
        }
    }
    return nullptr;
}

/* systemd opens a PAM session only for a unit with a user. And with Type=exec, version 252 waits in
 * vain for the session's helper process to exec. Nor does it load a unit with PAMName= whose
 * KillMode= spares processes, which Holdfast kills after a stop anyway. The unit's own settings
 * show only while the drop-in lacks them, so those are added in a second step. */
static int apply_drop_in_with_host_name(struct driver *d, struct manager *m, struct service *s)
{
    const char *path = unit_pam_path(s->id, &d->call);
    const char *lines = arena_printf(&d->call, "PAMName=%s\n", basename(path));

    if (!write_pam_service(d, s->id)) {
        snprintf(m->error, sizeof m->error, "cannot write %s: %s", path, strerror(errno));
        return -EIO;
    }
    bool is_surely_loadable = strcmp(s->kill_mode, "control-group") == 0;
    int rc = apply_drop_in(d, m, s, GATE_OWN, is_surely_loadable ? lines : "");
    if (rc < 0)
        return rc;
    bool lacks_user = s->user[0] == '\0' && !s->dynamic_user;
    const char *directory = lacks_user ? find_directory_of_other_user(s, &d->call) : nullptr;

    if (directory != nullptr) {
        snprintf(m->error, sizeof m->error, "HostName needs a User= in the unit, who will own %s",
                 directory);
        return -EINVAL;
    }
    lines = arena_printf(&d->call, "%s%s%s%s", lines, lacks_user ? "User=root\n" : "",
                         name_is_in_list(s->kill_mode, "process none") ? "KillMode=mixed\n" : "",
                         strcmp(s->type, "exec") == 0 ? "Type=simple\n" : "");
    return apply_drop_in(d, m, s, GATE_OWN, lines);
}

int unit_load_drop_in(struct driver *d, struct manager *m, struct service *s,
                      enum gate_drop_in kind)
{
    int rc = kind == GATE_ANY ? 0 : handover_start_helper_unit(m, &d->call);

    if (rc < 0)
        return rc;
    if (kind == GATE_OWN)
        boot_gate_write(d, s->id);
    if (kind == GATE_OWN && driver_text(d, "HostName")[0] != '\0')
        return apply_drop_in_with_host_name(d, m, s);
    return apply_drop_in(d, m, s, kind, "");
}

/* Skip a unit with StandardInput=. Its start must be refused, and the drop-in would mask that. */
void install_standby_drop_in(struct driver *d, struct manager *m, const struct service *s)
{
    if (!service_is_down(s) || strcmp(s->load_state, "loaded") != 0 ||
        strcmp(s->standard_input, "null") != 0)
        return;
    int lock = unit_take_start_lock(d, s->id);
    if (lock < 0)
        return;
    struct service copy = *s;
    unit_load_drop_in(d, m, &copy, GATE_ANY);
    close(lock);
}

/* The package's own daemon-reload loads the drop-in together with the unit. */
void install_drop_in_for_missing_unit(struct driver *d, const struct service *s)
{
    if (strcmp(s->load_state, "not-found") != 0 || !service_is_down(s))
        return;
    int lock = unit_take_start_lock(d, s->id);
    if (lock < 0)
        return;
    write_drop_in(d, s->id, GATE_ANY, "");
    close(lock);
}

bool unit_remove_drop_in(struct driver *d, const char *unit)
{
    unlink(permit_path(d, unit, "exec"));
    unlink(environment_path(d, unit));
    unlink(unit_pam_path(unit, &d->call));
    return unlink(drop_in_path(unit, &d->call)) == 0;
}

bool unit_drop_in_is_loaded(const struct service *s, struct arena *a)
{
    const char *path = drop_in_path(s->id, a);

    for (const char **loaded = s->drop_in_paths; *loaded != NULL; loaded++)
        if (strcmp(*loaded, path) == 0)
            return strcmp(s->standard_input, "file") == 0;
    return false;
}

bool unit_has_drop_in_of_alias(const struct service *s, struct arena *a)
{
    for (const char **loaded = s->drop_in_paths; *loaded != NULL; loaded++)
        if (strcmp(basename(*loaded), DROP_IN) == 0)
            return text_starts_with(*loaded, RUNTIME_UNITS "/") &&
                   strcmp(*loaded, drop_in_path(s->id, a)) != 0 &&
                   strcmp(s->standard_input, "file") == 0;
    return false;
}

/* A file of the same name in /etc replaces the drop-in, and a later one may undo it. */
bool unit_drop_in_is_overridden(const struct service *s, struct arena *a)
{
    for (const char **loaded = s->drop_in_paths; *loaded != NULL; loaded++)
        if (strcmp(basename(*loaded), DROP_IN) == 0)
            return !unit_drop_in_is_loaded(s, a) && !unit_has_drop_in_of_alias(s, a);
    return false;
}

static bool record_permit_for_cleanup(struct driver *d, const char *path)
{
    struct hold hold = {.kind = HOLD_PERMIT};

    snprintf(hold.path, sizeof hold.path, "%s", path);
    return holds_add(d->holds, &hold);
}

static const char *link_target(const char *path, struct arena *a)
{
    char target[HOLD_PATH_BYTES];
    ssize_t len = readlink(path, target, sizeof target);

    return len > 0 ? arena_strndup(a, target, (size_t)len) : "";
}

/* Replace `path` atomically: a running unit may open it at any moment. */
static bool set_symlink(const char *path, const char *target, struct arena *a)
{
    const char *draft = arena_printf(a, "%s.%d", path, (int)getpid());

    if (strcmp(link_target(path, a), target) == 0)
        return true;
    unlink(draft);
    return symlink(target, draft) == 0 && rename(draft, path) == 0;
}

/* List the units whose permit file with `suffix` is a link to that of `unit`. */
static const char **list_linked_units(struct driver *d, const char *unit, const char *suffix)
{
    const char *own = permit_path(d, unit, suffix);
    struct dirent **entries = NULL;
    int count = scandir(PERMITS, &entries, NULL, NULL);
    const char **units = arena_alloc(&d->call, (count > 0 ? (size_t)count + 1 : 1) * sizeof *units);

    for (int i = 0, found = 0; i < count; i++) {
        const char *name = entries[i]->d_name, *dot = strrchr(name, '.');

        if (dot != NULL && strcmp(dot + 1, suffix) == 0 &&
            strcmp(link_target(arena_printf(&d->call, PERMITS "/%s", name), &d->call), own) == 0)
            units[found++] = arena_strndup(&d->call, name, (size_t)(dot - name));
        free(entries[i]);
    }
    free(entries);
    return units;
}

bool unit_allow_start(struct driver *d, const char *unit)
{
    const char *start = permit_path(d, unit, "start");

    /* Remove other units' stale links to this start permit file: creating it would revive them. */
    if (access(start, F_OK) != 0)
        unit_block_start(d, unit);
    return record_permit_for_cleanup(d, start) &&
           record_permit_for_cleanup(d, permit_path(d, unit, "exec")) &&
           unit_allow_commands(d, unit) && set_symlink(start, "/dev/null", &d->call);
}

bool unit_start_is_allowed(struct driver *d, const char *unit)
{
    return strcmp(link_target(permit_path(d, unit, "start"), &d->call), "/dev/null") == 0;
}

bool permit_link(struct driver *d, const char *path, const char *target)
{
    return set_symlink(path, target, &d->call);
}

const char *permit_of_driver(struct driver *d)
{
    static int devices = -1;

    if (devices < 0)
        devices = open("/dev", O_PATH | O_DIRECTORY | O_CLOEXEC);
    return arena_printf(&d->call, "/proc/%d/fd/%d/null", (int)getpid(), devices);
}

bool unit_tie_start_to_driver(struct driver *d, const char *unit, bool ties_commands)
{
    const char *null = permit_of_driver(d);
    const char *start = permit_path(d, unit, "start");
    struct hold exec = {.kind = HOLD_PERMIT};

    snprintf(exec.path, sizeof exec.path, "%s", permit_path(d, unit, "exec"));
    if (!set_symlink(exec.path, ties_commands ? null : "/dev/null", &d->call))
        return false;
    holds_drop_one_record(d->holds, &exec);
    return record_permit_for_cleanup(d, start) && set_symlink(start, null, &d->call);
}

bool unit_block_start(struct driver *d, const char *unit)
{
    for (const char **borrower = list_linked_units(d, unit, "start"); *borrower != NULL; borrower++)
        unlink(permit_path(d, *borrower, "start"));
    return unlink(permit_path(d, unit, "start")) == 0 || errno == ENOENT;
}

bool unit_allow_commands(struct driver *d, const char *unit)
{
    return set_symlink(permit_path(d, unit, "exec"), "/dev/null", &d->call);
}

bool unit_share_start_permission(struct driver *d, const char *unit, const char *borrower)
{
    return set_symlink(permit_path(d, borrower, "exec"), permit_path(d, unit, "exec"), &d->call) &&
           set_symlink(permit_path(d, borrower, "start"), permit_path(d, unit, "start"), &d->call);
}

bool unit_revoke_shared_permission(struct driver *d, const char *borrower)
{
    return !unit_has_shared_permission(d, borrower) ||
           unlink(permit_path(d, borrower, "exec")) == 0;
}

bool unit_has_shared_permission(struct driver *d, const char *borrower)
{
    return strstr(link_target(permit_path(d, borrower, "exec"), &d->call), PERMITS) != NULL;
}

const char **list_units_sharing_permission(struct driver *d, const char *unit)
{
    return list_linked_units(d, unit, "exec");
}
