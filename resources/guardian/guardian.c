#include "resources/guardian/guardian.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/guardian/lease_end.h"
#include "resources/guardian/pid_namespace.h"
#include "resources/guardian/private.h"

enum {
    STARTS_MAX = 8, /* Starts under way at the same time: see pace.h. */
    START_PATIENCE_MS = 50,
    WHY_BYTES = 400, /* The longest reason why a guardian cannot be made. */
};

/* ----------------------------------------------------------------- starting */

static bool is_enclosed(const struct guardians *gs, const struct guardian_plan *plan)
{
    return gs->dir != NULL && !plan->host_processes;
}

static uint32_t explain_errno(int errnum, char *why, size_t size)
{
    snprintf(why, size, "%s", strerror(errnum));
    return error_from_errno(errnum);
}

/* Choose whether the next fork makes a process inside the PID namespace or outside, as the plan
 * says. Returns an error code, with the reason in `why`, if the namespace is needed and cannot be
 * made: a service that belongs inside never starts outside. */
static uint32_t choose_space(struct guardians *gs, const struct guardian_plan *plan, char *why,
                             size_t size)
{
    uint32_t code;
    int error;

    if (is_enclosed(gs, plan) && (gs->space == NULL || pid_namespace_init_pid(gs->space) == 0)) {
        pid_namespace_close(gs->space);
        gs->space = NULL;
        code = pid_namespace_open(gs->dir, gs->lock_fd, &gs->space, why, size);
        if (code != 0)
            return code;
    }
    error = gs->space == NULL ? 0 : pid_namespace_set_for_forks(gs->space, is_enclosed(gs, plan));
    return error == 0 ? 0 : explain_errno(error, why, size);
}

/* Fork with all signals blocked, so that the child runs none of the monitor's signal handlers. Use
 * _Fork(), so that it runs none of libuv's fork handlers either. fork() would also reset the C
 * library's locks, which is not needed: the monitor has one thread, so no lock can be held here. */
static pid_t fork_guardian(const struct guardians *gs, const struct guardian_plan *plan,
                           const int link[2])
{
    const struct guardian_birth birth = {.deadline = gs->deadline,
                                         .space = is_enclosed(gs, plan) ? gs->space : NULL,
                                         .link_fd = link[1],
                                         .lock_fd = gs->lock_fd,
                                         .logs_fd = gs->watch.logs,
                                         .tasks_max = gs->watch.tasks_max,
                                         .monitor = getpid()};
    sigset_t all, before;
    pid_t pid;

    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, &before);
    pid = _Fork();
    if (pid == 0)
        guardian_live(plan, &birth);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return pid;
}

/* Returns 0, or an error code with the reason in `why`. */
static uint32_t guardian_fork(struct guardian *g, char *why, size_t size)
{
    int link[2];
    uint32_t rc = 0;
    pid_t pid;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, link) != 0)
        return explain_errno(errno, why, size);
    rc = choose_space(g->all, &g->plan, why, size);
    if (rc != 0)
        goto close_link;
    guardians_limit_checks_start(g->all);
    pid = fork_guardian(g->all, &g->plan, link);
    if (pid < 0) {
        rc = explain_errno(errno, why, size);
        goto aim_outside;
    }
    g->pid = pid;
    g->fd = link[0];
    link[0] = -1;

aim_outside:
    if (g->all->space != NULL)
        pid_namespace_set_for_forks(g->all->space, false); /* The next fork checks for errors. */
close_link:
    if (link[0] >= 0)
        close(link[0]);
    close(link[1]);
    return rc;
}

/* Returns 0, or an error code with the reason in `why`. */
static uint32_t guardian_launch(struct guardian *g, char *why, size_t size)
{
    uint32_t rc = guardian_fork(g, why, size);
    int uv;

    if (rc != 0)
        return rc;
    g->all->count++;
    g->cgroup = xstrdup(g->plan.cgroup);
    uv = uv_poll_init(g->all->loop, &g->poll, g->fd);
    /* uv_poll_init() fails only if the kernel has no memory: libuv's loop would abort then, too. */
    assert(uv == 0);
    g->poll.data = g;
    uv_poll_start(&g->poll, UV_READABLE, guardian_on_readable);
    return 0;
}

/* Fork the guardian whose turn has come, unless it was cancelled. */
static void guardian_on_turn(struct turn *t)
{
    struct guardian *g = (struct guardian *)t;
    char why[WHY_BYTES], text[WHY_BYTES + 64];
    uint32_t rc;

    if (!g->cancelled) {
        rc = guardian_launch(g, why, sizeof why);
        if (rc == 0)
            return;
        snprintf(text, sizeof text, "cannot start the resource's guardian process: %s", why);
        if (g->events->not_started != NULL)
            g->events->not_started(rc, text, g->data);
    }
    guardian_report_processes_gone(g);
}

struct guardian *guardian_start(struct guardians *gs, const struct guardian_plan *plan,
                                const struct guardian_events *events, void *data)
{
    struct guardian *g = xcalloc(1, sizeof *g);
    char why[WHY_BYTES];

    assert(plan->commands[GUARDIAN_MAIN] != NULL);
    g->all = gs;
    g->events = events;
    g->data = data;
    g->plan = *plan;
    g->next = gs->first;
    gs->first = g;
    /* Events may come only from the loop. So if the launch fails here, try again from the loop, and
     * report only a failure of that second attempt. */
    if (pace_ask(&gs->pace, &g->turn) && guardian_launch(g, why, sizeof why) != 0)
        pace_repeat(&gs->pace, &g->turn);
    return g;
}

/* ------------------------------------------------------ orders to guardians */

static void guardian_send(struct guardian *g, const struct guardian_request *r)
{
    if (g->pid == 0) { /* Before the fork, orders can only be to stop or kill: do not fork. */
        g->cancelled = true;
        pace_hurry(&g->all->pace, &g->turn);
        return;
    }
    /* A guardian that cannot be reached is dying: its exit will be noticed. */
    if (send(g->fd, r, sizeof *r, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 && errno == EAGAIN)
        log_warn("guardian", "guardian process %d is stalled; dropped a request", (int)g->pid);
}

void guardian_send_order(struct guardian *g, enum guardian_order order, int command)
{
    guardian_send(g, &(struct guardian_request){.order = (int32_t)order, .command = command});
}

void guardian_run(struct guardian *g, enum guardian_command command)
{
    assert((command == GUARDIAN_MAIN ? g->plan.driver != NULL : command == GUARDIAN_STOP) &&
           g->plan.commands[command] != NULL);
    guardian_send_order(g, GUARDIAN_RUN, (int)command);
}

void guardian_kill_driver(struct guardian *g)
{
    guardian_send_order(g, GUARDIAN_KILL_DRIVER, 0);
}

void guardian_set_undo(struct guardian *g, uint32_t undo_ms)
{
    const struct guardian_request r = {.order = GUARDIAN_SET_UNDO, .undo_ms = undo_ms};

    if (g->pid == 0)
        g->plan.undo_ms = undo_ms;
    else
        guardian_send(g, &r);
}

void guardian_stop(struct guardian *g, bool terminate)
{
    uint64_t end_ms = g->all->deadline != NULL ? atomic_load(&g->all->deadline->at_ms) : 0;

    /* The guardian notes this, too, but perhaps only after the driver has begun its stop. */
    if (g->plan.driver != NULL && end_ms != 0 && clock_boot_ms() >= end_ms &&
        g->suspension_ms != GUARDIAN_CONTINUES)
        holds_record_lease_expiry(g->plan.driver->holds_fd, end_ms);
    guardian_send_order(g, terminate ? GUARDIAN_TERMINATE : GUARDIAN_STOP_SOFTLY, 0);
}

void guardian_go_on(struct guardian *g)
{
    guardian_send_order(g, GUARDIAN_GO_ON, 0);
}

void guardian_allow_suspension(struct guardian *g, uint32_t limit_ms)
{
    g->suspension_ms = limit_ms;
    if (g->pid != 0)
        guardian_send(g, &(struct guardian_request){.order = GUARDIAN_ALLOW_SUSPENSION,
                                                    .limit_ms = limit_ms});
}

static void order_suspension(struct guardian *g, enum guardian_order order)
{
    const struct guardian_request r = {.order = (int32_t)order,
                                       .number = ++g->suspension_number,
                                       .incarnation = atomic_load(&g->all->deadline->incarnation)};

    guardian_send(g, &r);
}

void guardian_suspend(struct guardian *g)
{
    order_suspension(g, GUARDIAN_SUSPEND);
}

void guardian_resume(struct guardian *g)
{
    order_suspension(g, GUARDIAN_RESUME);
}

static void order_kill(struct guardian *g, enum guardian_order order)
{
    guardian_send_order(g, order, 0);
    guardian_unassign_lease_timer(g);
    /* Holds are outside the namespace and the cgroup: if the guardian was stopped by a signal,
     * nothing else would release them. */
    if (g->plan.driver != NULL && g->pid != 0 && !g->lost && !g->ended)
        kill(g->pid, SIGCONT);
}

void guardian_kill(struct guardian *g)
{
    order_kill(g, GUARDIAN_KILL);
}

void guardian_kill_at_once(struct guardian *g)
{
    order_kill(g, GUARDIAN_KILL_AT_ONCE);
}

void guardian_release(struct guardian *g)
{
    guardian_send_order(g, GUARDIAN_RELEASE, 0);
}

/* Undo a SIGSTOP. These processes block SIGCONT, so it does not disturb one that runs. */
static void wake_all(const struct guardians *gs)
{
    for (const struct guardian *g = gs->first; g != NULL; g = g->next)
        if (g->pid != 0 && !g->lost && !g->ended)
            kill(g->pid, SIGCONT);
    if (gs->space != NULL && pid_namespace_init_pid(gs->space) != 0)
        kill(pid_namespace_init_pid(gs->space), SIGCONT);
}

/* The waker also needs this handler to repeat: the kernel suspends a timer whose signal is
 * ignored. */
static void guardians_on_woken(uv_signal_t *handle, int)
{
    const struct guardians *gs = handle->data;
    uint64_t end_ms = gs->deadline != NULL ? atomic_load(&gs->deadline->at_ms) : 0;

    if (end_ms != 0 && clock_boot_ms() >= end_ms)
        wake_all(gs);
}

void guardians_kill(struct guardians *gs)
{
    for (struct guardian *g = gs->first; g != NULL; g = g->next) {
        if (!g->lost && !g->ended && g->plan.budget_ms == 0 && g->suspension_ms == 0)
            guardian_kill_at_once(g);
    }
    wake_all(gs);
}

unsigned guardians_count(const struct guardians *gs)
{
    return gs->count;
}

pid_t guardian_pid(const struct guardian *g)
{
    return g->pid;
}

/* ------------------------------------------------------------ opening, closing */

static void guardian_on_closed(uv_handle_t *handle)
{
    struct guardian *g = handle->data;

    close(g->fd);
    free(g->cgroup);
    free(g);
}

void guardian_free(struct guardian *g)
{
    assert(g->ended);
    LL_DELETE(g->all->first, g);
    if (g->pid == 0) {
        free(g);
        return;
    }
    uv_close((uv_handle_t *)&g->poll, guardian_on_closed);
}

static void guardians_on_closed(uv_handle_t *handle)
{
    struct guardians *gs = handle->data;

    if (--gs->open_handles > 0)
        return;
    tree_release(&gs->tree);
    free(gs);
}

uint32_t guardians_open(uv_loop_t *loop, int lock_fd, const struct lease_end *deadline,
                        struct guardians **ret)
{
    struct guardians *gs;

    if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0)
        return error_from_errno(errno);
    gs = xcalloc(1, sizeof *gs);
    gs->loop = loop;
    gs->lock_fd = lock_fd;
    gs->deadline = deadline;
    gs->open_handles = 5;
    guardians_limit_checks_init(gs);
    uv_timer_init(loop, &gs->relief);
    gs->relief.data = gs;
    uv_timer_init(loop, &gs->sweep);
    gs->sweep.data = gs;
    pace_init(&gs->pace, loop, STARTS_MAX, START_PATIENCE_MS, guardian_on_turn);
    uv_signal_init(loop, &gs->child);
    gs->child.data = gs;
    uv_signal_start(&gs->child, guardians_on_sigchld, SIGCHLD);
    uv_signal_init(loop, &gs->woken);
    gs->woken.data = gs;
    uv_signal_start(&gs->woken, guardians_on_woken, SIGCONT);
    *ret = gs;
    return 0;
}

bool guardians_use_pid_namespace(struct guardians *gs, const char *dir, char *why, size_t size)
{
    assert(gs->first == NULL);
    if (pid_namespace_open(dir, gs->lock_fd, &gs->space, why, size) != 0)
        return false;
    gs->dir = dir;
    return true;
}

void guardians_close(struct guardians *gs)
{
    assert(gs->first == NULL);
    pid_namespace_close(gs->space);
    uv_close((uv_handle_t *)&gs->sweep, guardians_on_closed);
    uv_close((uv_handle_t *)&gs->relief, guardians_on_closed);
    guardians_limit_checks_close(gs, guardians_on_closed);
    pace_close(&gs->pace, guardians_on_closed, gs);
    uv_close((uv_handle_t *)&gs->child, guardians_on_closed);
    uv_close((uv_handle_t *)&gs->woken, guardians_on_closed);
}
