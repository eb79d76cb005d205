/* Reaps guardian processes, and kills the service of any guardian that was killed. */
#include <assert.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "resources/guardian/cleanup/released_daemons.h"
#include "resources/guardian/pid_namespace.h"
#include "resources/guardian/private.h"
#include "resources/os/cgroup.h"

enum { SWEEP_MS = 20 };

void guardian_report_processes_gone(struct guardian *g)
{
    assert(!g->ended);
    g->ended = true;
    pace_end(&g->all->pace, &g->turn);
    if (g->pid != 0) {
        uv_poll_stop(&g->poll);
        g->all->count--;
    }
    g->events->gone(g->data);
}

/* List the processes to spare: living guardians, the namespace's PID 1, and released daemons. */
static size_t list_protected_pids(struct guardians *gs, pid_t **ret)
{
    size_t count = 0;

    for (const struct guardian *g = gs->first; g != NULL; g = g->next)
        count++;
    tree_collect(&gs->tree, getpid(), NULL, 0);
    *ret = xcalloc(count + gs->tree.count + 2, sizeof **ret);
    count = 0;
    if (gs->space != NULL && pid_namespace_init_pid(gs->space) != 0)
        (*ret)[count++] = pid_namespace_init_pid(gs->space);
    for (const struct guardian *g = gs->first; g != NULL; g = g->next) {
        if (g->pid != 0 && !g->lost && !g->ended)
            (*ret)[count++] = g->pid;
    }
    for (size_t i = 0; i < gs->tree.count; i++) {
        const struct tree_process *p = &gs->tree.processes[i];

        if (p->parent == getpid() && is_released_daemon_process(p->pid))
            (*ret)[count++] = p->pid;
    }
    return count;
}

static struct guardian *find_killed_guardian(const struct guardians *gs)
{
    for (struct guardian *g = gs->first; g != NULL; g = g->next) {
        if (g->lost && !g->ended)
            return g;
    }
    return NULL;
}

/* Kill the orphans of dead guardians in the namespace: all children of its PID 1 are such orphans.
 * Returns how many may be left. */
static size_t kill_namespace_orphans(struct guardians *gs)
{
    if (gs->space == NULL || pid_namespace_init_pid(gs->space) == 0)
        return 0;
    if (pid_namespace_is_dying(gs->space))
        return 1; /* The kernel is killing the orphans; reap_children() sees when all are gone. */
    return tree_kill(&gs->tree, pid_namespace_init_pid(gs->space), NULL, 0);
}

/* Kill the orphans of dead guardians: the monitor's descendants that have no living guardian. */
static void kill_orphans(struct guardians *gs)
{
    struct guardian *g;
    pid_t *living;
    size_t count, left;

    if (find_killed_guardian(gs) == NULL)
        return;
    for (g = gs->first; g != NULL; g = g->next) {
        if (g->lost && !g->ended && g->cgroup != NULL)
            cgroup_kill(g->cgroup);
    }
    count = list_protected_pids(gs, &living);
    left = tree_kill(&gs->tree, getpid(), living, count);
    free(living);
    left += kill_namespace_orphans(gs);
    if (left > 0)
        return;
    uv_timer_stop(&gs->sweep);
    while ((g = find_killed_guardian(gs)) != NULL) {
        if (g->cgroup != NULL) {
            cgroup_remove(g->cgroup);
            cgroup_limits_remove_orphaned(g->cgroup);
        }
        guardian_report_processes_gone(g);
    }
}

static void reap_children(struct guardians *gs);

static void on_orphan_kill_timer(uv_timer_t *timer)
{
    struct guardians *gs = timer->data;

    reap_children(gs);
    kill_orphans(gs);
}

static void on_guardian_exited(struct guardian *g, int status)
{
    /* The guardian's last messages may still be in the socket. */
    while (guardian_receive_message(g))
        continue;
    pace_end(&g->all->pace, &g->turn);
    guardian_unassign_lease_timer(g);
    if (g->said_gone) {
        guardian_report_processes_gone(g);
        return;
    }
    log_error("guardian",
              "guardian process %d died before its service (%s %d); killing the service",
              (int)g->pid, WIFSIGNALED(status) ? "signal" : "status",
              WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
    g->lost = true;
    if (g->events->lost != NULL)
        g->events->lost(g->data);
    uv_timer_start(&g->all->sweep, on_orphan_kill_timer, 0, SWEEP_MS);
}

/* PID 1 of the namespace was killed. The guardians in it are lost, too, and are reaped one by one;
 * the next start makes a new namespace. */
static void on_namespace_died(struct guardians *gs)
{
    log_error("guardian",
              "PID 1 of the services' namespace was killed, which killed all services in it");
    pid_namespace_mark_init_reaped(gs->space);
}

/* Reap all children: guardians, orphans of dead guardians, and PID 1 of the namespace. */
static void reap_children(struct guardians *gs)
{
    for (;;) {
        int status;
        pid_t pid = waitpid(-1, &status, WNOHANG | __WALL);
        struct guardian *g = gs->first;

        if (pid <= 0)
            return;
        while (g != NULL && (g->pid != pid || g->lost || g->ended))
            g = g->next;
        if (g != NULL)
            on_guardian_exited(g, status);
        else if (gs->space != NULL && pid == pid_namespace_init_pid(gs->space))
            on_namespace_died(gs);
    }
}

void guardians_on_sigchld(uv_signal_t *handle, int)
{
    reap_children(handle->data);
}
