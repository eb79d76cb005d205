/* A daemon that restarts within the lease continues the incarnation. Its predecessor's delayed
 * messages are harmless:
 * - A resource failed with its monitor. `monitor.lost` records the lost runs; the successor
 *   reports them as failed too.
 * - The node has stopped. The monitor has already dropped the incarnation, so the successor
 *   begins a new one.
 * - The node is leaving. The successor sees this in the state, and rejoins once nothing is
 *   running.
 * - The node is up. Joins have increasing numbers and a deadline.
 * - Renew the lease. A daemon relies only on renewals that it sent itself.
 * - A fencing result. Attempts are numbered, and superseded ones are refused. */
#include "node/services/executor/executor.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "node/services/executor/executor_private.h"
#include "node/services/executor/mounts.h"

/* ---------------------------------------------------- what the monitor reports */

void executor_on_ready(struct executor *x, struct monitor *m,
                       const struct monitor_resource *resources, unsigned count)
{
    x->monitor = m;
    x->last_end_ms = clock_boot_ms(); /* A monitor is ready once it has ended all leftovers. */
    executor_clear_monitor_states(x, false);
    for (unsigned i = 0; i < count; i++)
        local_update_from_monitor(x, &resources[i]);
    if (x->winding_down)
        executor_wind_down_step(x);
    else
        executor_reconcile_all(x);
}

static void look_at_group_of(struct executor *x, uint64_t id)
{
    const struct resource *r = cluster_resource(executor_state(x), id);

    struct group_walk w = {.from = r != NULL ? r->group : NULL};
    for (const struct group *g = w.from; g != NULL; g = group_next_dependent(&w))
        for (unsigned i = 0; i < g->resource_count; i++)
            executor_reconcile(x, g->resources[i]->id);
}

void executor_on_changed(struct executor *x, const struct monitor_resource *resource)
{
    const struct local *before = executor_local(x, resource->id);
    bool continued = before != NULL && before->suspension.continues;
    unsigned ailing_before = x->ailing;

    local_update_from_monitor(x, resource);
    if (x->winding_down) {
        executor_wind_down_after(x, resource->id);
        return;
    }
    executor_reconcile(x, resource->id);
    /* The orphans that need a copy must end with it. */
    if (x->ailing < ailing_before || (continued && resource->state != MONITOR_ONLINE))
        look_at_group_of(x, resource->id);
    executor_schedule_pending_work(x);
}

/* The monitor is gone, and so is everything that it ran. A resource without a local does not run.
 * executor_reconcile() reports that once there is a monitor again. */
void executor_on_gone(struct executor *x)
{
    x->monitor = NULL;
    executor_clear_monitor_states(x, true);
    if (x->observer.all_gone != NULL)
        x->observer.all_gone(x->observer.data);
}

/* The monitor is gone, but what it ran may run on: nothing is reported any more, and the executor
 * does not become idle. */
void executor_on_stranded(struct executor *x)
{
    x->monitor = NULL;
}

bool executor_give_up_starts(struct executor *x)
{
    uint64_t before = x->lost;

    for (const struct local *l = x->locals; l != NULL; l = l->hh.next) {
        const struct resource *r = cluster_resource(executor_state(x), l->id);
        uint64_t life = l->ordered_online && l->ordered > l->operation ? l->ordered : l->operation;
        /* This copy may be too old to know the life, as after a start of the daemon. */
        bool may_be_starting =
            r == NULL || r->operation < life || r->state == RESOURCE_ONLINE_PENDING;

        if (may_be_starting && !is_wind_down(life) && life > x->lost)
            x->lost = life;
    }
    return x->lost != before;
}

uint64_t executor_incarnation(const struct executor *x)
{
    return x->incarnation;
}

uint64_t executor_lost(const struct executor *x)
{
    return x->lost > x->lost_by_former ? x->lost : x->lost_by_former;
}

void executor_set_lost(struct executor *x, uint64_t life)
{
    x->lost = x->lost_by_former = life;
}

void executor_set_incarnation(struct executor *x, uint64_t incarnation)
{
    executor_send_reports(x); /* The queued reports belong to the former incarnation. */
    x->incarnation = incarnation;
    if (incarnation != 0)
        executor_reconcile_all(x);
}

void executor_terminate_all(struct executor *x)
{
    for (struct local *l = x->locals; x->monitor != NULL && l != NULL; l = l->hh.next)
        if (local_may_run(l))
            monitor_terminate(x->monitor, l->id);
}

void executor_terminate_leased(struct executor *x)
{
    for (struct local *l = x->locals; x->monitor != NULL && l != NULL; l = l->hh.next) {
        l->suspension.is_orphan = l->suspension.continues && l->state == MONITOR_ONLINE &&
                                  l->ordered <= l->operation &&
                                  (!x->winding_down || x->spares_copies);
        if (local_may_run(l) && !l->suspension.is_orphan)
            monitor_terminate(x->monitor, l->id);
    }
}

static bool local_is_leased(const struct local *l)
{
    return local_may_run(l) && !l->suspension.is_orphan;
}

/* The daemon asks this after each change, even while thousands of resources end. So begin the
 * search with the resource that ran at the last call: resources that have ended are then skipped
 * only once. */
static bool has_no_local(struct executor *x, bool (*that)(const struct local *))
{
    const struct local *last = executor_local(x, x->running), *l;

    for (l = last; l != NULL && !that(l); l = l->hh.next)
        ;
    if (l == NULL)
        for (l = x->locals; l != NULL && !that(l); l = l->hh.next)
            ;
    x->running = l != NULL ? l->id : 0;
    return l == NULL;
}

bool executor_is_idle(struct executor *x)
{
    return has_no_local(x, local_may_run);
}

bool executor_runs_nothing_leased(struct executor *x)
{
    return has_no_local(x, local_is_leased);
}

/* --------------------------------------------------------- opening and closing */

void executor_try_watchdog(const struct executor *x, monitor_trial_done done, void *data)
{
    if (x->monitor != NULL)
        monitor_try_watchdog(x->monitor, done, data);
    else
        done(ERROR_NOT_READY, "the node's monitor does not answer", NULL, data);
}

const char *executor_obstacle(const struct executor *x, uint64_t *ret_resource)
{
    for (const struct local *l = x->locals; x->obstacles > 0 && l != NULL; l = l->hh.next) {
        if (l->obstacle == NULL)
            continue;
        *ret_resource = l->id;
        return l->obstacle;
    }
    return NULL;
}

const struct resource *executor_doubled(const struct executor *x, unsigned *ret_count)
{
    const struct resource *found = NULL;

    *ret_count = 0;
    for (const struct local *l = x->locals; x->obstacles > 0 && l != NULL; l = l->hh.next) {
        const struct resource *r =
            l->obstacle != NULL ? cluster_resource(executor_state(x), l->id) : NULL;

        if (r == NULL || r->group->owner == x->self || r->state == RESOURCE_OFFLINE ||
            r->state == RESOURCE_FAILED)
            continue;
        found = found != NULL ? found : r;
        ++*ret_count;
    }
    return found;
}

uint64_t executor_last_end_ms(const struct executor *x)
{
    return x->monitor != NULL ? x->last_end_ms : 0;
}

bool executor_has_monitor(const struct executor *x)
{
    return x->monitor != NULL;
}

bool executor_may_run(const struct executor *x, uint64_t resource)
{
    const struct local *l = executor_local(x, resource);

    return x->monitor == NULL || (l != NULL && local_may_run(l));
}

bool executor_runs_promoted(const struct executor *x, const struct resource *copy)
{
    const struct local *l = copy != NULL ? executor_local(x, copy->id) : NULL;

    return l != NULL && l->promoted;
}

long executor_pid(const struct executor *x, uint64_t resource)
{
    const struct local *l = executor_local(x, resource);

    return l != NULL ? l->pid : 0;
}

struct executor *executor_new(uv_loop_t *loop, struct replica *replica, struct relay *relay,
                              uint32_t self)
{
    struct executor *x = xcalloc(1, sizeof *x);

    loop_timer_init(&x->later, loop, x);
    loop_timer_init(&x->stuck, loop, x);
    x->replica = replica;
    x->relay = relay;
    x->self = self;
    x->mounts = mounts_open(loop, replica, executor_on_mounts_changed, x);
    return x;
}

void executor_set_observer(struct executor *x, struct executor_observer observer)
{
    x->observer = observer;
}

void executor_close(struct executor *x)
{
    x->closing = true;
    uv_close((uv_handle_t *)&x->later.handle, NULL);
    uv_close((uv_handle_t *)&x->stuck.handle, NULL);
    mounts_close(x->mounts);
}

void executor_free(struct executor *x)
{
    struct sent_reports *s, *next;

    executor_free_locals(x);
    executor_free_observed(x);
    mounts_free(x->mounts);
    LL_FOREACH_SAFE(x->unapplied, s, next)
    free(s);
    for (unsigned i = 0; i < x->queued; i++)
        free(x->queue[i].text);
    free(x->looks.items);
    control_dedup_release(&x->controls);
    free(x);
}
