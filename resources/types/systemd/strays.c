#include "resources/types/systemd/strays.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/os/tree.h"
#include "resources/guardian/cleanup/process.h"
#include "resources/os/cgroup.h"
#include "resources/types/systemd/unit_cgroup.h"

struct search {
    struct driver *driver;
    struct manager *manager;
    const struct service *unit;
    const char *top; /* Where the cgroups are mounted. */
    pid_t unheld;
};

static void forget_exited_processes(struct driver *d)
{
    struct hold hold;

    for (unsigned at = 0; unit_cgroup_next(d, CGROUP_OF_STRAYS, &at, &hold);)
        if (access(hold.path, F_OK) != 0 && errno == ENOENT)
            holds_drop_one_record(d->holds, &hold);
    for (unsigned at = 0; holds_next(d->holds, HOLD_PROCESS, &at, &hold);) {
        int fd = hold_process_open(&hold);

        if (fd >= 0)
            close(fd);
        else if (errno == ESRCH)
            holds_drop_one_record(d->holds, &hold);
    }
}

/* Get the scope unit around cgroup `path` if it was created after the service began to start; else
 * NULL. An older scope may be an administrator's login, from which a daemon was started. */
static const char *find_new_scope(struct search *s, const char *path)
{
    struct arena *a = &s->driver->call;
    const char *end = strstr(path + strlen(s->top), ".scope");
    struct service scope;

    if (end == NULL)
        return NULL;
    path = arena_strndup(a, path, (size_t)(end - path) + strcspn(end, "/"));
    if (service_read(s->manager, strrchr(path, '/') + 1, a, &scope) < 0) {
        s->manager->scope_changed = true; /* Have the next poll read the scope again. */
        return NULL;
    }
    return scope.inactive_exit_us > s->unit->inactive_exit_us ? path : NULL;
}

/* Return whether the escaped process has joined a cgroup of older processes, as after `podman
 * exec`. A login session's cgroup never counts: it is created for the process that logs in. */
static bool is_in_old_cgroup(const struct hold *stray, const char *cgroup, struct arena *a)
{
    struct hold other;
    bool found = false;
    char line[32];

    if (strstr(cgroup, ".slice/session-") != NULL)
        return false;
    FILE *file = fopen(arena_printf(a, "%s/cgroup.procs", cgroup), "re");
    if (file == NULL)
        return false;
    while (!found && fgets(line, sizeof line, file) != NULL)
        found = hold_process_init(&other, (pid_t)strtol(line, NULL, 10)) &&
                other.process.start_ticks < stray->process.start_ticks;
    fclose(file);
    return found;
}

static void record_process_if_escaped(struct search *s, pid_t pid)
{
    struct driver *d = s->driver;
    char *cgroup = cgroup_path_of(pid);
    struct hold hold;

    if (cgroup == NULL)
        return;
    const char *path = arena_printf(&d->call, "%s%s", s->top, cgroup);
    free(cgroup);
    if (path_is_in_recorded_cgroup(d, path) || !hold_process_init(&hold, pid))
        return;
    const char *scope = is_in_old_cgroup(&hold, path, &d->call) ? NULL : find_new_scope(s, path);
    if (scope != NULL && unit_cgroup_record_path(d, scope, CGROUP_OF_STRAYS))
        driver_log(
            "process %d has left the unit's cgroup for %s, which will be killed with the unit",
            (int)pid, strrchr(scope, '/') + 1);
    else if (!holds_add(d->holds, &hold))
        s->unheld = pid;
}

static void record_escaped_descendants(struct search *s, pid_t root)
{
    struct tree tree = {0};

    if (root <= 1)
        return;
    record_process_if_escaped(s, root);
    tree_collect(&tree, root, NULL, 0);
    for (size_t i = 0; i < tree.count; i++)
        if (tree.processes[i].below)
            record_process_if_escaped(s, tree.processes[i].pid);
    tree_release(&tree);
}

static bool process_has_env_variable(pid_t pid, const char *variable, struct arena *a)
{
    FILE *file = fopen(arena_printf(a, "/proc/%d/environ", (int)pid), "re");
    char *entry = NULL;
    size_t size = 0;
    bool found = false;

    if (file == NULL)
        return false;
    while (!found && getdelim(&entry, &size, '\0', file) > 0)
        found = strcmp(entry, variable) == 0;
    free(entry);
    fclose(file);
    return found;
}

/* Search below each child of systemd in `cgroup` whose environment has `variable` (NULL: any). */
static void record_escaped_in_cgroup(struct search *s, const char *cgroup, const char *variable)
{
    struct arena *a = &s->driver->call;
    FILE *file = fopen(arena_printf(a, "%s/cgroup.procs", cgroup), "re");
    char line[32];

    if (file == NULL)
        return;
    while (fgets(line, sizeof line, file) != NULL) {
        pid_t pid = (pid_t)strtol(line, NULL, 10);

        if (pid != (pid_t)s->unit->main_pid && tree_parent(pid) == 1 &&
            (variable == NULL || process_has_env_variable(pid, variable, a)))
            record_escaped_descendants(s, pid);
    }
    fclose(file);
}

static void record_escaped_in_sessions(struct search *s)
{
    struct arena *a = &s->driver->call;
    const char *variable = arena_printf(a, "INVOCATION_ID=" SD_ID128_FORMAT_STR,
                                        SD_ID128_FORMAT_VAL(s->unit->invocation_id));
    glob_t found;

    if (glob(arena_printf(a, "%s/user.slice/*/session-*.scope", s->top), 0, NULL, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++)
        record_escaped_in_cgroup(s, found.gl_pathv[i], variable);
    globfree(&found);
}

pid_t record_escaped_pids(struct driver *d, struct manager *m, const struct service *s,
                          bool orphans)
{
    struct search search = {
        .driver = d, .manager = m, .unit = s, .top = unit_cgroup_root(&d->call)};
    struct hold own;

    if (search.top == NULL)
        return 0;
    forget_exited_processes(d);
    record_escaped_descendants(&search, (pid_t)s->control_pid);
    record_escaped_descendants(&search, (pid_t)s->main_pid);
    for (unsigned at = 0; unit_cgroup_next(d, CGROUP_OF_UNIT, &at, &own);)
        record_escaped_in_cgroup(&search, own.path, NULL);
    if (orphans)
        record_escaped_in_sessions(&search);
    return search.unheld;
}
