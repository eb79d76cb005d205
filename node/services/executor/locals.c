/* The executor's record (struct local) of each resource, updated from monitor process reports. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "node/services/executor/executor_private.h"

struct local *executor_local(const struct executor *x, uint64_t id)
{
    struct local *l;

    /* Skip the hash lookup if no record shares this id's slot. Most lookups find nothing: a lost
     * node may have had 65,536 resources that never ran on this node. */
    if (x->in_slot[id % LOCAL_SLOTS] == 0)
        return NULL;
    HASH_FIND(hh, x->locals, &id, sizeof id, l);
    return l;
}

struct local *local_find_or_add(struct executor *x, uint64_t id)
{
    struct local *l = executor_local(x, id);

    if (l != NULL)
        return l;
    l = xcalloc(1, sizeof *l);
    l->id = id;
    l->state = MONITOR_OFFLINE;
    /* The resource may have run under a monitor process that an earlier daemon has lost. */
    l->idle = x->lost_by_former == 0;
    HASH_ADD(hh, x->locals, id, sizeof l->id, l);
    x->in_slot[id % LOCAL_SLOTS]++;
    return l;
}

static void local_set_stop_blocker(struct executor *x, struct local *l, const char *obstacle)
{
    x->obstacles += obstacle != NULL;
    x->obstacles -= l->obstacle != NULL;
    free(l->obstacle);
    l->obstacle = xstrdup(obstacle);
}

static void local_release(struct executor *x, struct local *l)
{
    x->ailing -= l->ailing;
    local_set_start_deferred(x, l, false);
    local_set_outcome_unreported(x, l, false);
    local_set_stop_blocker(x, l, NULL);
    executor_record_suspension_state(x, l, NULL);
    free(l->check.refusal);
    free(l->lock);
    free(l->notice);
    free(l->guest_links);
    free(l->guard_why);
    free(l->text);
}

void local_free(struct executor *x, struct local *l)
{
    HASH_DEL(x->locals, l);
    x->in_slot[l->id % LOCAL_SLOTS]--;
    local_release(x, l);
    free(l);
}

void local_update_from_monitor(struct executor *x, const struct monitor_resource *m)
{
    bool is_new = executor_local(x, m->id) == NULL;
    struct local *l = local_find_or_add(x, m->id);

    if (is_new) /* A previous daemon process has started the resource. */
        l->idle = false;
    if (local_runs(l)) /* The last update of a running resource gives its stop time. */
        x->last_end_ms = clock_boot_ms();
    if (l->operation != m->operation)
        l->embedded_told = TOLD_NOTHING;
    l->operation = m->operation;
    if (m->operation == 0) /* The monitor process has no record of the resource any more. */
        l->ordered = 0;
    if (is_new || l->state != m->state) {
        l->since_ms = clock_boot_ms();
        l->seems_hung = false;
    }
    l->state = m->state;
    free(l->lock);
    l->lock = m->locked ? xstrdup(m->lock_reason != NULL ? m->lock_reason : "") : NULL;
    l->code = m->code;
    if (m->state_lost)
        l->state_lost = m->operation;
    l->refusal = m->refusal;
    l->embedded_failure = m->embedded_failure;
    l->unwatched = m->unwatched;
    l->client_locked = m->client_locked;
    l->probing = m->probing;
    x->ailing += m->ailing;
    x->ailing -= l->ailing;
    l->ailing = m->ailing;
    if (m->state == MONITOR_ONLINE)
        l->ailed = m->ailing ? m->operation : 0;
    l->ended = m->ended;
    l->pid = m->pid;
    l->guardian = m->guardian;
    l->promoted = m->promoted;
    l->listens = m->listens;
    l->notified = m->notified;
    if (!m->listens) /* The monitor process drops notifications if the agent takes none. */
        l->notifying = 0;
    local_set_stop_blocker(x, l, m->obstacle);
    executor_record_suspension_state(x, l, m);
    free(l->text);
    l->text = xstrdup(m->text);
    free(l->notice);
    l->notice = xstrdup(m->notice);
    l->notice_warns = m->notice_warns;
    l->guest_memory_mib = m->guest_memory_mib;
    l->guest_files = m->guest_files;
    free(l->guest_links);
    l->guest_links = xstrdup(m->guest_links);
    l->guard = m->disk.guard;
    l->guard_flags = m->disk.flags;
    free(l->guard_why);
    l->guard_why = m->disk.guard != DISK_GUARD_UNKNOWN ? xstrdup(m->disk.why) : NULL;
    local_notify_observer(x, l);
}

void local_notify_observer(const struct executor *x, const struct local *l)
{
    if (x->observer.reported == NULL)
        return;
    const struct monitor_resource m = {.id = l->id,
                                       .operation = l->operation,
                                       .state = l->state,
                                       .text = l->text != NULL ? l->text : "",
                                       .guardian = l->guardian,
                                       .disk.why = l->guard_why};

    x->observer.reported(cluster_resource(executor_state(x), l->id), &m, x->observer.data);
}

void local_set_start_deferred(struct executor *x, struct local *l, bool held)
{
    x->held += held;
    x->held -= l->held;
    l->held = held;
}

void local_set_outcome_unreported(struct executor *x, struct local *l, bool owes)
{
    x->owing += owes;
    x->owing -= l->owes_outcome;
    l->owes_outcome = owes;
}

bool executor_has_unreported_outcome(const struct executor *x)
{
    return x->owing > 0;
}

void executor_free_locals(struct executor *x)
{
    struct local *l, *next;

    HASH_ITER(hh, x->locals, l, next)
    local_free(x, l);
}

void executor_clear_monitor_states(struct executor *x, bool lost)
{
    struct local *l, *next;

    HASH_ITER(hh, x->locals, l, next)
    {
        if (lost && !is_wind_down(l->operation) && l->operation > l->lost)
            l->lost = l->operation;
        if (lost && l->ordered_online && !is_wind_down(l->ordered) && l->ordered > l->lost)
            l->lost = l->ordered;
        if (l->lost > x->lost)
            x->lost = l->lost;
        if (l->lost == 0) {
            local_free(x, l);
            continue;
        }
        local_release(x, l);
        *l = (struct local){
            .id = l->id, .state = MONITOR_OFFLINE, .lost = l->lost, .idle = l->idle, .hh = l->hh};
    }
}
