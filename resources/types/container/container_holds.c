#include "resources/types/container/container_holds.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/guardian/cleanup/process.h"
#include "resources/os/cgroup.h"
#include "resources/types/container/engine.h"

/* The C library of most images reserves two real-time signals, and the engines assume so. */
enum { ENGINE_SIGRTMIN = 34, ENGINE_SIGRTMAX = 64 };
enum { CLEAN_UP_MS = 30000 };

static const char *move_to_arena(char *text, struct arena *a)
{
    const char *copy = text != NULL ? arena_printf(a, "%s", text) : NULL;

    free(text);
    return copy;
}

static bool record_path_for_cleanup(struct driver *d, enum hold_kind kind, const char *path)
{
    struct hold hold = {.kind = kind};

    errno = ENAMETOOLONG;
    return snprintf(hold.path, sizeof hold.path, "%s", path) < (int)sizeof hold.path &&
           holds_add(d->holds, &hold);
}

/* --------------------------------------------------------- start permit file */

const char *container_start_permit_path(struct driver *d)
{
    const char *holds = move_to_arena(holds_file_path(d->dir, d->id), &d->call);

    return holds != NULL ? arena_printf(&d->call, "%s.permit", holds) : NULL;
}

enum driver_outcome container_create_start_permit(struct driver *d)
{
    const char *path = container_start_permit_path(d);
    int fd;

    if (path == NULL || !record_path_for_cleanup(d, HOLD_PERMIT, path))
        return driver_fail_to_hold(errno);
    fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0)
        return driver_fail_to_hold(errno);
    close(fd);
    return DRIVER_DONE;
}

static int open_start_permit_file(const struct driver *d, int flags)
{
    struct hold permit;

    errno = ENOENT;
    return holds_find(d->holds, HOLD_PERMIT, &permit) ? open(permit.path, flags | O_CLOEXEC) : -1;
}

/* Parse a signal name such as "15", "TERM", "SIGTERM" or "SIGRTMIN+3". */
static int parse_signal(const char *name)
{
    if (isdigit((unsigned char)name[0]))
        return (int)strtol(name, NULL, 10);
    if (strncasecmp(name, "SIG", 3) == 0)
        name += 3;
    if (strncasecmp(name, "RTMIN", 5) == 0)
        return ENGINE_SIGRTMIN + (int)strtol(name + 5, NULL, 10);
    if (strncasecmp(name, "RTMAX", 5) == 0)
        return ENGINE_SIGRTMAX + (int)strtol(name + 5, NULL, 10);
    for (int number = 1; number < ENGINE_SIGRTMIN; number++)
        if (sigabbrev_np(number) != NULL && strcasecmp(name, sigabbrev_np(number)) == 0)
            return number;
    return SIGTERM;
}

static bool save_container_details(struct driver *d, const json_t *container)
{
    struct container_facts facts = {
        .stop_signal = parse_signal(json_text(json_nested(container, "Config", "StopSignal"))),
        .has_terminal = json_is_true(json_nested(container, "Config", "Tty")),
    };
    int fd = open_start_permit_file(d, O_WRONLY);
    bool written;

    if (fd < 0)
        return false;
    snprintf(facts.id, sizeof facts.id, "%s", json_text(json_object_get(container, "Id")));
    written = write(fd, &facts, sizeof facts) == sizeof facts;
    close(fd);
    return written;
}

bool container_read_info(struct driver *d, struct container_facts *ret)
{
    struct container_facts facts = {0};
    int fd = open_start_permit_file(d, O_RDONLY);
    bool noted = fd >= 0 && read(fd, &facts, sizeof facts) > 0;

    if (fd >= 0)
        close(fd);
    facts.id[sizeof facts.id - 1] = '\0';
    if (noted)
        *ret = facts;
    return noted;
}

/* ---------------------------------------------------------- before the start */

/* Get the path of a slice of systemd: "a-b.slice" is "/a.slice/a-b.slice". */
static const char *slice_path(const char *slice, struct arena *a)
{
    const char *path = "";

    for (const char *dash = slice; (dash = strchr(dash, '-')) != NULL; dash++)
        path = arena_printf(a, "%s/%.*s.slice", path, (int)(dash - slice), slice);
    return arena_printf(a, "%s/%s", path, slice);
}

/* Record for cleanup the cgroups that Docker would create with either of its cgroup drivers. */
static bool record_docker_cgroups(struct driver *d, const char *top, const json_t *container)
{
    const char *id = json_text(json_object_get(container, "Id"));
    const char *parent = json_text(json_nested(container, "HostConfig", "CgroupParent"));
    const char *slice = slice_path(parent[0] != '\0' ? parent : "system.slice", &d->call);
    const char *dir = parent[0] != '\0' ? parent + (parent[0] == '/') : "docker";

    return record_path_for_cleanup(
               d, HOLD_CGROUP, arena_printf(&d->call, "%s%s/docker-%s.scope", top, slice, id)) &&
           record_path_for_cleanup(d, HOLD_CGROUP,
                                   arena_printf(&d->call, "%s/%s/%s", top, dir, id));
}

static bool has_own_pid_namespace(const json_t *container)
{
    const char *mode = json_text(json_nested(container, "HostConfig", "PidMode"));

    return mode[0] == '\0' || strcmp(mode, "private") == 0;
}

static enum driver_outcome refuse_without_cgroup(void)
{
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_NOT_SUPPORTED,
        "killing a container with PidMode requires cgroup v2 and Linux 5.14 or "
        "later, and this container has no such cgroup; leave PidMode out");
}

/* Get the cgroup mount point; NULL if the kernel lacks cgroup.kill, where the guardian process
 * would wait forever for a cgroup to become empty. The root cgroup never has cgroup.kill. */
static const char *find_killable_cgroup_root(struct arena *a)
{
    const char *top = move_to_arena(cgroup_mount_point(), a);
    glob_t found;

    if (top == NULL || glob(arena_printf(a, "%s/*/cgroup.kill", top), 0, NULL, &found) != 0)
        return NULL;
    globfree(&found);
    return top;
}

enum driver_outcome container_record_before_start(struct driver *d, const json_t *container)
{
    const struct hold undo = {.kind = HOLD_UNDO, .undo.limit_ms = CLEAN_UP_MS};
    const char *top = find_killable_cgroup_root(&d->call);

    if (top == NULL && !has_own_pid_namespace(container))
        return refuse_without_cgroup();
    if (top != NULL && !engine_is_podman(d) && !record_docker_cgroups(d, top, container))
        return driver_fail_to_hold(errno);
    return holds_add(d->holds, &undo) ? DRIVER_DONE : driver_fail_to_hold(errno);
}

/* ----------------------------------------------------------- after the start */

enum driver_outcome container_record_process(struct driver *d, const json_t *container,
                                             bool *ret_gone)
{
    const char *id = json_text(json_object_get(container, "Id"));
    pid_t pid = (pid_t)json_number_value(json_nested(container, "State", "Pid"));
    const char *top = find_killable_cgroup_root(&d->call), *cgroup;
    struct hold process;

    *ret_gone = !hold_process_init(&process, pid);
    if (*ret_gone)
        return DRIVER_DONE;
    /* The PID may belong to another process by now, or to another PID namespace. */
    if (!process_file_has(pid, "cgroup", id) && !process_file_has(pid, "mountinfo", id)) {
        *ret_gone = true;
        return DRIVER_DONE;
    }
    if (kill(pid, 0) != 0 && errno == EPERM)
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_ACCESS_DENIED,
            "Holdfast is not permitted to kill the container's process; run Holdfast as root");
    if (!holds_add(d->holds, &process) || !save_container_details(d, container))
        return driver_fail_to_hold(errno);
    cgroup = move_to_arena(cgroup_path_of(pid), &d->call);
    /* A cgroup that is not named after the container may have other processes, too. */
    if (top != NULL && cgroup != NULL && strstr(cgroup, id) != NULL &&
        access(arena_printf(&d->call, "%s%s/cgroup.kill", top, cgroup), W_OK) == 0) {
        const char *end = strchrnul(strstr(cgroup, id), '/');

        if (!record_path_for_cleanup(
                d, HOLD_CGROUP, arena_printf(&d->call, "%s%.*s", top, (int)(end - cgroup), cgroup)))
            return driver_fail_to_hold(errno);
    } else if (!has_own_pid_namespace(container)) {
        return refuse_without_cgroup();
    }
    holds_drop(d->holds, HOLD_UNDO);
    return DRIVER_DONE;
}

void container_drop_cleanup_records(struct driver *d)
{
    holds_drop(d->holds, HOLD_PROCESS);
    holds_drop(d->holds, HOLD_CGROUP);
    holds_drop(d->holds, HOLD_UNDO);
}

void container_report_suspendable(struct driver *d, pid_t pid)
{
    struct suspendability s = {SUSPEND_NEVER, "the container is not in a cgroup v2 hierarchy"};
    struct hold hold;

    for (unsigned at = 0; holds_next(d->holds, HOLD_CGROUP, &at, &hold);)
        if (!cgroup_lacks(hold.path, pid))
            s = rate_suspension_by_file_systems(pid, &d->call);
    driver_report_suspendable(s.rating, s.why);
}
