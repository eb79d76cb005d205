/* Kills a service that harms its node by flooding its log, or by forking too much. The monitor
 * process tells the guardian when to check (abuse_checks.c). */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/tree.h"
#include "resources/guardian/child.h"
#include "resources/os/cgroup.h"

enum {
    BURST_S = 8, /* Log burst that a service is allowed, in seconds at its rate limit. */
    /* Pauses between checks of a growing log: the normal one; the one while the log exceeds its
     * rate limit by a second's output; and the one without inotify. */
    CHECK_MS = 50,
    CHECK_MS_SURPLUS = 10,
    CHECK_MS_UNWATCHED = 500,
};

static void kill_service_over_limit(struct child *w, struct guardian_message *m)
{
    m->news = GUARDIAN_EXCEEDED;
    w->killing = true;
    child_kill_known_process_groups(w);
    child_send(w, m);
}

/* Use the log's cached size: the guardian process must not wait for the log's disk. */
static uint64_t log_size(const struct child *w)
{
    struct statx s;

    if (statx(w->log, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_SIZE, &s) != 0)
        return w->output.size;
    return s.stx_size;
}

void child_watch_log(struct child *w)
{
    w->output.size = log_size(w);
    w->output.checked_ms = clock_boot_ms() - CHECK_MS;
}

/* Have the next write to the log wake the monitor process; false if inotify fails. */
static bool watch_next_log_write(struct child *w)
{
    char path[32];
    int watch;

    snprintf(path, sizeof path, "/proc/self/fd/%d", w->log);
    watch = inotify_add_watch(w->output.watcher, path, IN_MODIFY | IN_ONESHOT);
    if (watch >= 0)
        child_send_event(w, GUARDIAN_WATCHES, watch, 0);
    return watch >= 0;
}

/* Leaky bucket for log output: subtract what the rate has allowed since the last check, then add
 * what was written. In this order, so that a long silence earns no credit. */
static void update_excess_log_bytes(struct child *w, uint64_t now_ms)
{
    struct child_output *o = &w->output;
    uint64_t per_ms = ((uint64_t)w->plan->output_mib_s << 20) / 1000, size = log_size(w);
    uint64_t past_ms = now_ms - o->checked_ms;

    o->surplus = o->surplus / per_ms > past_ms ? o->surplus - past_ms * per_ms : 0;
    o->surplus += size >= o->size ? size - o->size : size; /* A smaller log was rotated. */
    o->size = size;
    o->checked_ms = now_ms;
}

void child_check_log_rate(struct child *w)
{
    struct child_output *o = &w->output;
    uint64_t now_ms = clock_boot_ms(), burst_mib = (uint64_t)w->plan->output_mib_s * BURST_S;
    bool is_soon = now_ms - o->checked_ms < CHECK_MS;
    struct guardian_message m = {0};

    if (w->plan->output_mib_s == 0)
        return;
    /* Set the inotify watch before measuring the log's size, so that no write is missed. */
    if (is_soon || w->undo_ms != 0)
        o->next_check_ms = now_ms + CHECK_MS;
    else
        o->next_check_ms = watch_next_log_write(w) ? 0 : now_ms + CHECK_MS_UNWATCHED;
    update_excess_log_bytes(w, now_ms);
    if (o->surplus >> 20 >= w->plan->output_mib_s && o->next_check_ms != 0)
        o->next_check_ms = now_ms + CHECK_MS_SURPLUS;
    if (o->surplus >> 20 < burst_mib)
        return;
    snprintf(m.text, sizeof m.text,
             "the service floods its log: %" PRIu64 " MiB over its limit of %" PRIu32 " MiB/s%s",
             o->surplus >> 20, w->plan->output_mib_s,
             w->plan->driver == NULL ? " (OutputMax)" : "");
    o->surplus = 0;
    kill_service_over_limit(w, &m);
}

void child_check_task_count(struct child *w)
{
    struct guardian_message m = {0};
    struct tree tree = {0};
    size_t count;

    if (w->plan->any_tasks || w->plan->limits[LIMIT_TASKS] != 0)
        return;
    /* Without a cgroup, threads are not counted. */
    count =
        w->cgroup != NULL ? cgroup_count_tasks(w->cgroup) : tree_collect(&tree, getpid(), NULL, 0);
    tree_release(&tree);
    if (count <= w->tasks_max)
        return;
    snprintf(m.text, sizeof m.text,
             "the service forks too much: %zu processes and threads; the limit is %" PRIu32 "%s",
             count, w->tasks_max, w->plan->driver == NULL ? " (TasksMax)" : "");
    kill_service_over_limit(w, &m);
}

void child_report_limit_hits(const struct child *w)
{
    struct guardian_message m = {.news = GUARDIAN_REMARK};

    if (cgroup_limits_were_hit(&w->limits, LIMIT_MEMORY))
        snprintf(m.text, sizeof m.text,
                 "the service ran out of memory (MemoryMax is %" PRIu32 " MiB)",
                 w->plan->limits[LIMIT_MEMORY]);
    else if (cgroup_limits_were_hit(&w->limits, LIMIT_TASKS))
        snprintf(m.text, sizeof m.text,
                 "the service was refused a process or thread (TasksMax is %" PRIu32 ")",
                 w->plan->limits[LIMIT_TASKS]);
    else
        return;
    child_send(w, &m);
}
