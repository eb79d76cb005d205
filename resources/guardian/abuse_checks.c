/* Schedules the guardian processes' checks for log floods and fork bombs (child_abuse.c). A
 * guardian does not poll: a node has a thousand of them.
 *
 * Output: each guardian adds a one-shot watch on its log to the monitor process's inotify(7). The
 * monitor process thus never touches the file.
 *
 * Tasks: the pids controller is often not available (cgroup_limits.h). So the monitor process
 * follows the machine's task count. When that has grown much, each guardian counts its service's. A
 * service that forks too much overshoots its limit by what it forks meanwhile. */
#include <linux/sockios.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include "base/file.h"
#include "resources/guardian/private.h"

enum {
    TICK_MS = 50,        /* The longest time between two task counts, */
    EARLY_TICK_MS = 35,  /* and the shortest, if the monitor is awake anyway. */
    TASKS_SHARE = 4,     /* A service may use 1/TASKS_SHARE of the machine's task limit. */
    TASKS_MAX_MIN = 512, /* The lowest default task limit of a service. */
    COUNTS_TO_MAX = 8,   /* Recount when the machine gains 1/8 of a service's task limit. */
};

static uint64_t cap_at_limit_from_file(uint64_t least, const char *path)
{
    uint64_t number;

    return file_read_number(path, &number) && number < least ? number : least;
}

static uint32_t compute_default_task_limit(void)
{
    uint64_t least = UINT32_MAX;
    struct rlimit limit;

    if (getrlimit(RLIMIT_NPROC, &limit) == 0 && limit.rlim_cur < least)
        least = limit.rlim_cur;
    least = cap_at_limit_from_file(least, "/proc/sys/kernel/pid_max");
    least = cap_at_limit_from_file(least, "/proc/sys/kernel/threads-max");
    return least / TASKS_SHARE > TASKS_MAX_MIN ? (uint32_t)(least / TASKS_SHARE) : TASKS_MAX_MIN;
}

static uint16_t count_machine_tasks(void)
{
    struct sysinfo info = {0};

    sysinfo(&info);
    return info.procs;
}

/* Send no check request to a guardian that is still starting its service: any message cancels the
 * start. Send none while messages are unread: the socket must keep space for a kill request. */
static bool guardian_accepts_check_request(const struct guardian *g)
{
    int unread;

    return g->pid != 0 && !g->lost && !g->ended && (g->duty != DUTY_NOT_YET || g->plan.only_undo) &&
           ioctl(g->fd, SIOCOUTQ, &unread) == 0 && unread == 0;
}

static void on_task_count_timer(void *data)
{
    struct guardians *gs = data;
    struct guardians_watch *w = &gs->watch;
    uint16_t tasks = count_machine_tasks();
    int grown = (int)w->grown + (int16_t)(tasks - w->tasks);

    guardians_poll_mounts(gs, false);
    w->tasks = tasks;
    w->grown = grown > 0 ? (unsigned)grown : 0;
    w->counted_ms = uv_now(gs->loop);
    if (gs->count == 0)
        loop_timer_stop(&w->tick);
    else
        loop_timer_start(&w->tick, on_task_count_timer, TICK_MS, 0);
    if (w->grown < w->tasks_max / COUNTS_TO_MAX)
        return;
    w->grown = 0;
    for (struct guardian *g = gs->first; g != NULL; g = g->next)
        if (guardian_accepts_check_request(g))
            guardian_send_order(g, GUARDIAN_COUNT_TASKS, 0);
}

/* A wakeup costs far more than a count. In a virtual machine the monitor wakes more often than this
 * to check for pauses (resources/monitor/lease.h), so there the timer never fires. */
static void count_tasks_if_nearly_due(uv_check_t *handle)
{
    struct guardians *gs = handle->data;

    if (loop_timer_is_pending(&gs->watch.tick) &&
        uv_now(gs->loop) - gs->watch.counted_ms >= EARLY_TICK_MS)
        on_task_count_timer(gs);
}

static void request_log_rate_check(struct guardians *gs, int watch)
{
    for (struct guardian *g = gs->first; g != NULL; g = g->next) {
        if (g->log_watch != watch || g->ended)
            continue;
        g->log_watch = 0;
        guardian_send_order(g, GUARDIAN_CHECK_LOG, 0);
        return;
    }
    if (watch > gs->watch.unclaimed)
        gs->watch.unclaimed = watch;
}

/* The inotify queue cannot overflow: watches are one-shot. File events have a fixed size. */
static void on_log_written(uv_poll_t *poll, int, int)
{
    struct guardians *gs = poll->data;
    struct inotify_event event;

    for (unsigned i = 0; i < 64 && read(gs->watch.logs, &event, sizeof event) == sizeof event; i++)
        if ((event.mask & IN_MODIFY) != 0)
            request_log_rate_check(gs, event.wd);
}

/* Request a log check if the inotify watch may have fired before the guardian process reported it:
 * if an unmatched event had this watch number or a higher one. An extra check is harmless. */
void guardian_set_log_watch(struct guardian *g, int watch)
{
    g->log_watch = watch;
    if (watch <= g->all->watch.unclaimed)
        guardian_send_order(g, GUARDIAN_CHECK_LOG, 0);
}

void guardians_limit_checks_init(struct guardians *gs)
{
    gs->watch = (struct guardians_watch){
        .tasks_max = compute_default_task_limit(), .logs = -1, .mounts = -1};
    loop_timer_init(&gs->watch.tick, gs->loop, gs);
    uv_check_init(gs->loop, &gs->watch.wakeup);
    gs->watch.wakeup.data = gs;
    uv_check_start(&gs->watch.wakeup, count_tasks_if_nearly_due);
    uv_unref((uv_handle_t *)&gs->watch.wakeup);
    gs->open_handles += 2;
}

/* A user may have few inotify instances, so create one only when the first service starts. */
void guardians_limit_checks_start(struct guardians *gs)
{
    struct guardians_watch *w = &gs->watch;

    if (!loop_timer_is_pending(&w->tick)) {
        w->tasks = count_machine_tasks();
        loop_timer_start(&w->tick, on_task_count_timer, TICK_MS, 0);
    }
    if (w->logs >= 0 || (w->logs = inotify_init1(IN_CLOEXEC | IN_NONBLOCK)) < 0)
        return;
    uv_poll_init(gs->loop, &w->poll, w->logs);
    w->poll.data = gs;
    uv_poll_start(&w->poll, UV_READABLE, on_log_written);
    gs->open_handles++;
}

void guardians_limit_checks_close(struct guardians *gs, uv_close_cb closed)
{
    uv_close((uv_handle_t *)&gs->watch.tick.handle, closed);
    uv_close((uv_handle_t *)&gs->watch.wakeup, closed);
    if (gs->watch.mounts >= 0)
        close(gs->watch.mounts);
    if (gs->watch.logs < 0)
        return;
    uv_close((uv_handle_t *)&gs->watch.poll, closed);
    close(gs->watch.logs);
}
