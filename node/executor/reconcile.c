/* Compares the desired state of one resource with its state in the monitor, and orders or reports
 * the difference. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/disk_fencing.h"
#include "groupmgr/group_dependencies.h"
#include "groupmgr/locks.h"
#include "groupmgr/management.h"
#include "groupmgr/next_stop.h"
#include "groupmgr/promotion.h"
#include "node/executor/executor_private.h"
#include "node/executor/stop_timeouts.h"
#include "node/types/readiness.h"
#include "node/types/type_names.h"

static bool knows_outcomes(const struct executor *x)
{
    return cluster_level(executor_state(x)) >= OUTCOMES_LEVEL;
}

/* Get the report for a life that has ended without an order to stop. */
static enum report_event end_event(const struct executor *x, const struct local *l)
{
    if (l->ended && knows_outcomes(x))
        return REPORT_ENDED;
    switch (l->refusal) {
    case MONITOR_REFUSES_NODE:
        return REPORT_CANNOT_ONLINE_HERE;
    case MONITOR_REFUSES_NODES:
        return REPORT_CANNOT_ONLINE_ANYWHERE;
    case MONITOR_REFUSES_NOTHING:
        break;
    }
    return REPORT_FAILED;
}

static bool is_ending(const struct local *l)
{
    return l->state == MONITOR_TERMINATING || !local_runs(l);
}

/* Return whether `r` needs a provider that is ending, or has ended without the state knowing it
 * yet. When a lease has ended, the monitor ends all that runs here, and each resource takes its own
 * time. A resource that ends fast may be told to start again while a slow provider is still ending,
 * or while the report of the provider's end is on its way. That start would fail, and the failure
 * would count. */
static bool provider_is_ending(const struct executor *x, const struct resource *r)
{
    bool there[PROVIDERS_MAX], any = false;

    for (unsigned i = 0; i < r->provider_count; i++) {
        const struct resource *p = r->providers[i];
        const struct local *l = executor_local(x, p->id);
        bool ends = p->state == RESOURCE_ONLINE && l != NULL && is_ending(l);

        any |= ends;
        there[i] = p->state == RESOURCE_ONLINE && !ends;
    }
    return (any && !resource_has_what_it_needs(r, there)) ||
           executor_find_in_providers(x, r->group, is_ending) != NULL;
}

/* A wait would block the group for as long as the maintenance lasts, and a failover would take the
 * provider away from the administrator. */
static void refuse_for_provider(struct executor *x, struct local *l, const struct resource *r,
                                const struct resource *provider)
{
    char *text =
        xasprintf("the resource needs %s, which has failed in maintenance: repair that first",
                  provider != NULL ? provider->name : "a resource");

    l->startable_told = false;
    if (local_report(x, l, REPORT_CANNOT_ONLINE_ANYWHERE, ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED,
                     text, r->operation))
        l->refused = r->operation;
    free(text);
}

/* Have a start that was refused for its provider retried, once the provider is repaired. */
static void report_repair(struct executor *x, const struct resource *r)
{
    if (r->state != RESOURCE_FAILED || r->status_code != ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED ||
        cluster_level(executor_state(x)) < EARLY_RETRY_LEVEL)
        return;
    struct local *l = local_get(x, r->id);

    if (!l->startable_told && executor_ailing_provider(x, r) == NULL)
        l->startable_told = local_report(x, l, REPORT_STARTABLE, 0, NULL, r->operation);
}

/* Tell the cluster that a copy which might have continued without a lease does not run. */
static void report_end_of_continuation(struct executor *x, const struct resource *r)
{
    if (r->continues && (r->state == RESOURCE_OFFLINE || r->state == RESOURCE_FAILED) &&
        !local_may_run(local_get(x, r->id)))
        local_report(x, local_get(x, r->id), REPORT_OFFLINE, 0, NULL, r->operation);
}

static void on_stuck_poll(void *data)
{
    struct executor *x = data;

    for (const struct local *l = x->locals; l != NULL; l = l->hh.next)
        if (l->held)
            executor_reconcile(x, l->id);
    executor_act_later(x);
}

/* Return whether `r` promotes a copy whose stop hangs. Its start must fail, so that it moves. But
 * the standbys may be behind, so an agent's recovery in place first gets its DemoteTimeout. */
static bool copy_is_stuck(struct executor *x, const struct resource *r)
{
    const struct resource *copy = promotion_copy(r);
    const struct local *l = copy != NULL ? executor_local(x, copy->id) : NULL;

    if (l == NULL || l->obstacle == NULL)
        return false;
    struct arena a = {0};
    const struct type *agent = family_member_from_state(executor_state(x), copy->type, &a);
    uint32_t limit_ms = agent != NULL ? timeout_of(agent, copy, "DemoteTimeout") : 0;
    bool waits = clock_boot_ms() - l->since_ms < limit_ms;

    arena_release(&a);
    if (waits && !x->closing && !loop_timer_is_pending(&x->stuck))
        loop_timer_start(&x->stuck, on_stuck_poll, STUCK_POLL_MS, 0);
    return !waits;
}

static void order_or_hold(struct executor *x, struct local *l, const struct resource *r)
{
    const struct resource *ailing = executor_ailing_provider(x, r);

    /* A refusal may be on its way, and tells the cluster that nothing of this life runs. */
    if (l->refused == r->operation || (ailing != NULL && ailing->maintenance)) {
        refuse_for_provider(x, l, r, ailing);
        return;
    }
    /* After its maintenance the provider is soon either found or Failed. */
    local_set_held(x, l, ailing != NULL || (provider_is_ending(x, r) && !copy_is_stuck(x, r)));
    if (l->held || resource_waits_for_step(r) || executor_copy_is_ending(x, r))
        l->idle = !local_may_run(l);
    else
        executor_order_online(x, l, r);
}

_Static_assert((int)REPORT_CODE_UNPROVED == (int)ERROR_IO_PENDING,
               "the monitor's code is passed on");

static uint32_t online_code(const struct local *l, const struct resource *r)
{
    return l->code == 0 && !resource_reports_readiness(r) ? REPORT_CODE_UNPROVED : l->code;
}

static void report_notice(struct executor *x, struct local *l, const struct resource *r)
{
    if (cluster_level(executor_state(x)) < NOTICE_LEVEL || l->operation != r->operation ||
        !local_runs(l) || l->state == MONITOR_TERMINATING)
        return;
    const char *text = l->notice != NULL ? l->notice : "";
    char both[MONITOR_NOTICE_BYTES_MAX + 1];

    if (l->own_notice != NULL && snprintf(both, sizeof both, "%s%s%s", text, *text ? "; " : "",
                                          l->own_notice) < (int)sizeof both)
        text = both;
    if (l->notice_warns != r->notice_warns || strcmp(text, r->notice != NULL ? r->notice : "") != 0)
        local_report(x, l, REPORT_NOTICE, l->notice_warns, *text ? text : NULL, r->operation);
}

void executor_set_notice(struct executor *x, uint64_t resource, const char *text)
{
    struct local *l = executor_local(x, resource);

    if (l == NULL || l->own_notice == text)
        return;
    l->own_notice = text;
    executor_reconcile(x, resource);
    executor_act_later(x);
}

#define OLD_MONITOR(feature)                                                     \
    "this node's monitor is older than its daemon and does not support " feature \
    ": drain the node and restart it"

/* COMPAT(level 4): return whether such a monitor would refuse or ignore a property of `r`. */
static bool has_new_property(const struct resource *r)
{
    const struct type *t = type_find(r->type);

    for (unsigned i = 0; t != NULL && i < r->property_count; i++) {
        const struct type_property *p = type_find_property(t, r->properties[i].name);

        if (p != NULL && p->level >= LIVE_CHECKS_LEVEL)
            return true;
    }
    return false;
}

/* Get why the monitor cannot run `r` as other nodes count on; NULL: it can. */
static const char *monitor_lack(const struct executor *x, const struct resource *r)
{
    if (r->fenced_by_self && !monitor_feeds_watchdog(x->monitor))
        return OLD_MONITOR("SelfFencing");
    if ((r->disk.presumed == DISK_GUARD_RESERVATION || r->disk.presumed == DISK_GUARD_WATCHDOG) &&
        !monitor_guards_disks(x->monitor))
        return OLD_MONITOR("DiskFencing");
    if (!monitor_runs_copies(x->monitor) && executor_needs_copy_terms(r))
        return OLD_MONITOR("copies");
    if (!monitor_heeds_locks(x->monitor) && has_new_property(r))
        return OLD_MONITOR("the properties of level 5");
    return NULL;
}

/* Call this before other reports: a start that has failed may have reserved the disk. */
static void report_guard(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    if (r->disk.fencing == DISK_FENCING_NONE || l == NULL || l->operation != r->operation ||
        r->state == RESOURCE_OFFLINE || r->state == RESOURCE_FAILED)
        return;
    /* If a stop found nothing to do, the monitor's guard is that of an earlier run. */
    if (r->state == RESOURCE_OFFLINE_PENDING && !local_runs(l))
        return;
    struct disk_report now = {l->guard, l->guard_flags & UINT32_MAX >> REPORT_GUARD_BITS,
                              l->guard_why};
    /* COMPAT(e6146c99): the wait needs nothing of the monitor. */
    if (r->disk.presumed == DISK_GUARD_WAIT && !monitor_guards_disks(x->monitor))
        now = (struct disk_report){DISK_GUARD_WAIT, 0, OLD_MONITOR("DiskFencing")};
    if (now.guard != DISK_GUARD_UNKNOWN && now.guard != DISK_GUARD_NONE &&
        (now.guard != r->disk.guard || now.flags != (r->disk.flags & ~(uint32_t)DISK_TEST_FAILED)))
        local_report(x, l, REPORT_DISK_GUARD, now.guard | now.flags << REPORT_GUARD_BITS, now.why,
                     r->operation);
}

static void while_online_pending(struct executor *x, struct local *l, const struct resource *r)
{
    /* The cluster must hear of a lost state, also if the resource has ended since: a restart would
     * hide the loss. This is like a report that was delayed; that of the end follows it. */
    bool is_told =
        local_awaits_own_report(x, l) && (l->told == REPORT_ONLINE || report_is_failure(l->told));

    if (l->state_lost == r->operation && !is_told &&
        (l->operation != r->operation || l->state != MONITOR_ONLINE)) {
        local_report(x, l, REPORT_ONLINE, ERROR_RESOURCE_FAILED,
                     "the resource started without resuming its saved state", r->operation);
        return;
    }
    /* Do not start a life again that ended with its monitor. A report that the life has failed may
     * be on its way. That report tells the cluster that nothing of the resource runs. */
    if (l->lost >= r->operation ||
        (x->lost_by_former >= r->operation && l->operation != r->operation)) {
        local_report(x, l, REPORT_FAILED, ERROR_RESOURCE_NOT_ONLINE, "its monitor exited",
                     r->operation);
        return;
    }
    if (l->operation != r->operation) {
        if (monitor_lack(x, r) != NULL)
            local_report(x, l, REPORT_CANNOT_ONLINE_HERE, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS,
                         monitor_lack(x, r), r->operation);
        else if (cluster_is_released(executor_state(x))) /* As when an offline is undone. */
            local_report(x, l, REPORT_CANNOT_ONLINE_ANYWHERE, ERROR_INVALID_STATE,
                         "nothing starts while the services are released", r->operation);
        else if (l->ordered != r->operation || !l->ordered_online)
            order_or_hold(x, l, r);
        return;
    }
    report_notice(x, l, r); /* First, so that a caller that waits for the start sees it. */
    if (l->state == MONITOR_ONLINE)
        local_report(x, l, REPORT_ONLINE, online_code(l, r), l->text, r->operation);
    else if (!local_runs(l))
        local_report(x, l, end_event(x, l), l->code, l->text, r->operation);
    else if (r->fail_requested)
        monitor_fail(x->monitor, r->id, r->operation);
}

/* Report the end of a stop, with a code unless the resource has ended as the call has asked. */
static void report_stopped(struct executor *x, struct local *l, const struct resource *r)
{
    if (l->idle || resource_is_forced_offline(r))
        local_report(x, l, REPORT_OFFLINE, 0, l->text, r->operation);
    else if (r->terminate)
        local_report(x, l, REPORT_OFFLINE, ERROR_PROCESS_ABORTED,
                     "the resource was terminated before its graceful stop finished", r->operation);
    else
        local_report(x, l, REPORT_OFFLINE, l->code, l->text, r->operation);
}

/* Return whether the resource has ended with its monitor, and the state does not know that yet. */
static bool has_ended_with_monitor(const struct executor *x, const struct local *l)
{
    return !l->idle && l->operation == 0 && l->ordered == 0 &&
           (l->lost != 0 || x->lost_by_former != 0);
}

/* The resource could not stop, and runs on. If it must stop by now, for example because this node
 * is stopping, a report would get it terminated. Its handler may know a gentler way.
 * A lock that has refused the stop may no longer count, either. */
static void after_stay(struct executor *x, struct local *l, const struct resource *r)
{
    bool overrides_lock = l->code == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS &&
                          monitor_heeds_locks(x->monitor) && !resource_stop_heeds_locks(r);

    if (overrides_lock || (!resource_may_stay(r) && monitor_takes_insistence(x->monitor)))
        executor_order_offline(x, l, r);
    else
        local_report(x, l, REPORT_STAYS_ONLINE, l->code, l->text, r->operation);
}

static void while_offline_pending(struct executor *x, struct local *l, const struct resource *r)
{
    if (r->terminate && local_runs(l) && l->state != MONITOR_TERMINATING) {
        /* End the resource, whatever life it is in. The order to take it offline then finds nothing
         * to do. That order is still needed: the monitor reports the end under the number of that
         * order. */
        monitor_terminate(x->monitor, r->id);
        return;
    }
    if (has_ended_with_monitor(x, l) && !r->terminate) {
        local_report(x, l, REPORT_OFFLINE, ERROR_PROCESS_ABORTED,
                     "the resource was killed during its graceful stop, because its monitor exited",
                     r->operation);
        return;
    }
    if (l->operation != r->operation) {
        if ((l->ordered != r->operation || l->ordered_online) && !resource_waits_for_step(r))
            executor_order_offline(x, l, r);
        return;
    }
    if (l->state == MONITOR_OFFLINE)
        report_stopped(x, l, r);
    else if (l->state == MONITOR_FAILED)
        local_report(x, l, REPORT_FAILED, l->code, l->text, r->operation);
    else if (l->state == MONITOR_ONLINE && knows_outcomes(x))
        after_stay(x, l, r);
    else if (r->fail_requested)
        monitor_fail(x->monitor, r->id, r->operation);
    else
        executor_withdraw_stop(x, l, r);
}

/* Report an embedded failure (something within the running resource failed), or its end. Report it
 * only once: the policy may do nothing about it, and then the state continues to differ from what
 * the monitor says. */
static void report_embedded(struct executor *x, struct local *l, const struct resource *r)
{
    bool failed = l->embedded_failure;

    if (l->state != MONITOR_ONLINE || failed == r->embedded_failure ||
        l->embedded_told == (failed ? TOLD_FAILED : TOLD_WELL))
        return;
    if (local_report(x, l, failed ? REPORT_EMBEDDED_FAILURE : REPORT_EMBEDDED_RECOVERED,
                     failed ? ERROR_RESOURCE_FAILED : 0, l->text, r->operation))
        l->embedded_told = failed ? TOLD_FAILED : TOLD_WELL;
}

_Static_assert((int)MONITOR_LOCK_REASON_BYTES_MAX <= (int)LOCK_REASON_BYTES_MAX,
               "a reason that the state cuts would be reported again and again");

static bool knows_lock_reasons(const struct executor *x)
{
    return cluster_level(executor_state(x)) >= LOCKS_LEVEL;
}

static bool lock_differs(const struct executor *x, const struct local *l, const struct resource *r)
{
    const struct resource_lock *known = resource_driver_lock(r);

    if (known == NULL || l->lock == NULL)
        return (known == NULL) != (l->lock == NULL);
    return knows_lock_reasons(x) &&
           strcmp(l->lock, known->reason != NULL ? known->reason : "") != 0;
}

/* Report a change of the resource's lock: a resource may lock itself even while it is pending. */
static void report_lock(struct executor *x, struct local *l, const struct resource *r)
{
    if (l->operation == r->operation && local_runs(l) && lock_differs(x, l, r))
        local_report(x, l, l->lock != NULL ? REPORT_LOCKED : REPORT_UNLOCKED, 0,
                     knows_lock_reasons(x) ? l->lock : NULL, r->operation);
}

/* Get the code for the end of `r`. The cluster starts again what a lost lease has stopped, even in
 * maintenance. That must not happen to a resource that its administrator had stopped before. */
static uint32_t end_code(const struct local *l, const struct resource *r)
{
    bool was_down = r->maintenance && !r->with_cluster && l->ailed == r->operation;

    return was_down && l->code == ERROR_CLUSTER_NODE_DOWN ? ERROR_RESOURCE_NOT_ONLINE : l->code;
}

static void while_online(struct executor *x, struct local *l, const struct resource *r)
{
    if (l->operation != r->operation && local_runs(l)) {
        /* Another life of the resource runs. Its failure is reported only when nothing of it
         * runs. */
        if (l->state != MONITOR_TERMINATING)
            monitor_terminate(x->monitor, r->id);
        return;
    }
    if (l->ended && l->operation == r->operation) {
        bool is_demoted = r->original != NULL && resource_promotion(r) != NULL;

        local_report(x, l, is_demoted ? REPORT_STOPPED_BY_DEMOTE : end_event(x, l), 0, l->text,
                     r->operation);
        return;
    }
    if (!local_runs(l)) {
        bool ours = l->operation == r->operation;
        local_report(x, l, ours ? end_event(x, l) : REPORT_FAILED,
                     ours ? end_code(l, r) : ERROR_RESOURCE_NOT_ONLINE,
                     ours ? l->text : "its monitor exited", r->operation);
        return;
    }
    executor_free_failed_disk(x, l, r);
    executor_follow_maintenance(x, r);
    bool is_stray = executor_is_stray_primary(l, r);
    if (is_stray && !r->maintenance && !r->owes_probe)
        monitor_demote(x->monitor, r->id);
    /* A timer begins no run until the cluster has its lock, and this replica the end of the last.
     */
    if (resource_is_timer(r))
        local_set_owes_outcome(
            x, l, lock_differs(x, l, r) && (l->lock == NULL || !local_awaits_own_report(x, l)));
    if (r->fail_requested)
        monitor_fail(x->monitor, r->id, r->operation);
    else if (lock_differs(x, l, r))
        report_lock(x, l, r);
    else if (r->owes_probe && l->state == MONITOR_ONLINE && !l->unwatched && !l->probing &&
             !l->ailing && (l->promoted || !copy_is_promoted(r)))
        local_report(x, l, is_stray ? REPORT_FOUND_PROMOTED : REPORT_PROBED, 0, NULL, r->operation);
    else
        report_embedded(x, l, r);
    report_notice(x, l, r);
}

/* Report what the end of `r` waits for. That may be the end of a former life of `r`. */
static void report_obstacle(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    if (l == NULL || !knows_outcomes(x) || r->state == RESOURCE_OFFLINE ||
        r->state == RESOURCE_FAILED)
        return;
    if (strcmp(l->obstacle != NULL ? l->obstacle : "", r->obstacle != NULL ? r->obstacle : "") != 0)
        local_report(x, l, REPORT_OBSTACLE, 0, l->obstacle, r->operation);
}

/* End resource `id` if a former daemon died while it took the resource offline without the cluster
 * (executor_wind_down()). The life of that stop has a higher number than any order of the cluster,
 * so the monitor refuses such orders until that life has ended and is forgotten. A stop in good
 * order may finish, unless `hurry` is set. Returns true as long as the monitor has that life. */
static bool end_wind_down_life(struct executor *x, uint64_t id, bool hurry)
{
    const struct local *l = executor_local(x, id);

    if (l == NULL || (l->operation & WIND_DOWN_LIFE) == 0)
        return false;
    if (!local_runs(l) || (hurry && l->state != MONITOR_TERMINATING))
        monitor_terminate(x->monitor, id);
    return true;
}

/* Return whether the monitor still has a continuing run from before the start of `r`. That run must
 * keep its own settings, or it would pass for what the coming order asks for. */
static bool awaits_adoption(const struct local *l, const struct resource *r)
{
    return l->suspension.continues && r->state == RESOURCE_ONLINE_PENDING &&
           l->operation < r->operation && l->ordered != r->operation;
}

/* Keep the monitor's checks and StopTimeout of `r` current: the stop after a failure begins without
 * an order. */
static void keep_stop_timeout(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    /* The monitor takes no properties during a stop. They wait, in case the resource stays. */
    if (l != NULL && local_may_run(l) && !awaits_adoption(l, r) &&
        (r->state != RESOURCE_OFFLINE_PENDING || l->ordered != r->operation))
        executor_tell_stop_timeout(x, l, r);
}

static void keep_suspension(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    if (l != NULL && local_may_run(l) && !awaits_adoption(l, r))
        executor_follow_suspension(x, l, r);
}

static void keep_instructions(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    if (l != NULL && local_may_run(l) &&
        (r->state == RESOURCE_ONLINE || r->state == RESOURCE_ONLINE_PENDING))
        executor_tell_instructions(x, l, r);
}

/* End the resource if it runs: nothing of it may run here. `r` is NULL if it was deleted. */
static void while_unwanted(struct executor *x, struct local *l, const struct resource *r)
{
    l->idle = !local_may_run(l);
    if (local_runs(l) && l->state != MONITOR_TERMINATING)
        monitor_terminate(x->monitor, l->id);
    if (r != NULL || local_runs(l) || l->reporting > 0)
        return;
    /* The monitor remembers each resource until it is terminated. It reports the operation 0 for
     * one that it does not have, which ends this exchange. */
    if (l->operation != 0)
        monitor_terminate(x->monitor, l->id);
    local_free(x, l);
}

void executor_reconcile(struct executor *x, uint64_t id)
{
    const struct resource *r = cluster_resource(executor_state(x), id);
    bool mine = r != NULL && r->group->owner == x->self;

    if (x->monitor == NULL || x->incarnation == 0 || x->winding_down)
        return;
    if (end_wind_down_life(x, id, !mine || r->terminate || r->fail_requested) ||
        executor_follow_orphan(x, executor_local(x, id), r))
        return;
    if (mine) {
        keep_stop_timeout(x, r);
        report_guard(x, r);
    }
    if (mine && r->state == RESOURCE_ONLINE_PENDING) {
        while_online_pending(x, local_get(x, id), r);
        report_lock(x, local_get(x, id), r);
    } else if (mine && r->state == RESOURCE_OFFLINE_PENDING) {
        while_offline_pending(x, local_get(x, id), r);
        report_notice(x, local_get(x, id), r);
    } else if (mine && r->state == RESOURCE_ONLINE) {
        while_online(x, local_get(x, id), r);
    } else if (executor_local(x, id) != NULL) {
        while_unwanted(x, executor_local(x, id), r);
    }
    if (mine) {
        keep_instructions(x, r);
        report_obstacle(x, r);
        report_repair(x, r);
        report_end_of_continuation(x, r);
        keep_suspension(x, r);
        if (copy_needs_notification(r))
            executor_notify(x, local_get(x, id), r);
        executor_follow_partner(x, r);
    }
}
