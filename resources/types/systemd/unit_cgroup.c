#include "resources/types/systemd/unit_cgroup.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"

/* Find the line of a file that begins with `prefix`, and get its rest; NULL if there is none. */
static char *read_line_after_prefix(const char *path, const char *prefix, struct arena *a)
{
    char rest[HOLD_PATH_BYTES];

    return file_find_line(path, prefix, rest, sizeof rest) ? arena_printf(a, "%s", rest) : NULL;
}

/* Get the cgroup of the root slice: systemd itself runs in init.scope just below it. */
static const char *root_slice(struct arena *a)
{
    char *own = read_line_after_prefix("/proc/1/cgroup", "0::", a);
    char *last = own != NULL ? strrchr(own, '/') : NULL;

    if (last == NULL)
        return "";
    *last = '\0';
    return own;
}

/* Get where cgroup v2 is mounted, alone or beside v1; NULL if it lacks cgroup.kill. */
static const char *cgroup2_mount_point(const char *root, struct arena *a)
{
    static const char *const places[] = {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"};

    for (size_t i = 0; i < COUNT(places); i++)
        if (access(arena_printf(a, "%s%s/init.scope/cgroup.kill", places[i], root), W_OK) == 0)
            return places[i];
    return NULL;
}

/* Append a unit's cgroup directory. systemd puts "_" before a name that may clash with a kernel
 * file. Version 252 compares the name up to its last dot, and 254 (`is_new`) up to its first. */
static const char *append_unit_dir(const char *path, const char *unit, bool is_new, struct arena *a)
{
    static const char controllers[] = " cpu cpuacct cpuset io blkio memory devices pids "
                                      "bpf-firewall bpf-devices bpf-foreign bpf-socket-bind "
                                      "bpf-restrict-network-interfaces ";
    const char *dot = is_new ? strchr(unit, '.') : strrchr(unit, '.');
    const char *stem = arena_printf(a, " %.*s ", (int)(dot - unit), unit);
    bool escaped = unit[0] == '_' || unit[0] == '.' || strncmp(unit, "cgroup.", 7) == 0 ||
                   strstr(controllers, stem) != NULL;

    return arena_printf(a, "%s/%s%s", path, escaped ? "_" : "", unit);
}

/* The slice a-b.slice lies in a.slice, and that in the root slice, -.slice. */
static const char *predict_cgroup_path(const char *root, const struct service *s, bool is_new,
                                       struct arena *a)
{
    const char *path = root, *slice = s->slice;

    if (slice[0] != '\0' && slice[0] != '-') {
        for (const char *dash = strchr(slice, '-'); dash != NULL; dash = strchr(dash + 1, '-'))
            path = append_unit_dir(path, arena_printf(a, "%.*s.slice", (int)(dash - slice), slice),
                                   is_new, a);
        path = append_unit_dir(path, slice, is_new, a);
    }
    return append_unit_dir(path, s->id, is_new, a);
}

const char *unit_cgroup_root(struct arena *a)
{
    return cgroup2_mount_point(root_slice(a), a);
}

bool unit_cgroup_record_path(struct driver *d, const char *path, enum cgroup_role role)
{
    struct hold hold = {.kind = HOLD_CGROUP};

    hold.cgroup.note = role;
    errno = ENAMETOOLONG;
    return snprintf(hold.path, sizeof hold.path, "%s", path) < (int)sizeof hold.path &&
           holds_add(d->holds, &hold);
}

bool unit_cgroup_record(struct driver *d, const struct service *s, enum cgroup_role role)
{
    const char *root = root_slice(&d->call), *top = cgroup2_mount_point(root, &d->call);
    bool is_held = top != NULL;

    errno = ENOTSUP;
    /* Old and new systemd nearly always use the same path, which is then recorded once. */
    for (unsigned is_new = 0; is_held && is_new <= 1; is_new++) {
        const char *path = s->control_group[0] != '\0'
                               ? s->control_group
                               : predict_cgroup_path(root, s, is_new, &d->call);

        is_held = unit_cgroup_record_path(d, arena_printf(&d->call, "%s%s", top, path), role);
    }
    return is_held;
}

bool unit_cgroup_next(struct driver *d, enum cgroup_role role, unsigned *cursor, struct hold *ret)
{
    while (holds_next(d->holds, HOLD_CGROUP, cursor, ret))
        if (ret->cgroup.note == role)
            return true;
    return false;
}

const char *unit_cgroup_unit_name(const struct hold *hold)
{
    const char *name = strrchr(hold->path, '/') + 1;

    return name[0] == '_' ? name + 1 : name;
}

bool path_is_in_recorded_cgroup(struct driver *d, const char *path)
{
    struct hold hold;

    for (unsigned at = 0; holds_next(d->holds, HOLD_CGROUP, &at, &hold);) {
        size_t len = strlen(hold.path);

        if (strncmp(path, hold.path, len) == 0 && (path[len] == '\0' || path[len] == '/'))
            return true;
    }
    return false;
}

static bool cgroup_has_no_process(const char *cgroup, struct arena *a)
{
    const char *path = arena_printf(a, "%s/cgroup.events", cgroup);
    const char *populated = read_line_after_prefix(path, "populated ", a);

    return populated != NULL ? strcmp(populated, "0") == 0 : access(path, F_OK) != 0;
}

bool unit_cgroup_is_empty(struct driver *d)
{
    struct hold hold;

    for (unsigned at = 0; holds_next(d->holds, HOLD_CGROUP, &at, &hold);)
        if (hold.cgroup.note != CGROUP_OF_COMPANION && !cgroup_has_no_process(hold.path, &d->call))
            return false;
    return true;
}

void unit_cgroup_end_stop_commands(struct driver *d, struct manager *m, uint32_t wait_ms)
{
    enum { POLL_MS = 10, KILL_MS = 300 };
    uint64_t kill_ms = driver_clock_ms() + wait_ms;
    struct service s;

    manager_set_timeout(m, wait_ms + KILL_MS);
    /* After lease expiry, the unit's other cleanups need all of the time. */
    while (holds_lease_expiry_ms(d->holds) == 0 && driver_clock_ms() < m->deadline_ms &&
           service_read(m, m->unit, &d->call, &s) == 0 &&
           strcmp(s.active_state, "deactivating") == 0) {
        if (driver_clock_ms() >= kill_ms && unit_cgroup_record(d, &s, CGROUP_OF_UNIT))
            holds_run_all_cleanups(d->holds, false);
        poll(NULL, 0, POLL_MS);
    }
}
