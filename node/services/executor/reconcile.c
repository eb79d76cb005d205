/* Compares the desired state of one resource with its actual state in the monitor process, then
 * sends an order to that process or a report to the cluster. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/usability.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/next_stop.h"
#include "groupmgr/state/placement/groups_together.h"
#include "groupmgr/state/resources/disk_fencing.h"
#include "groupmgr/state/resources/guard.h"
#include "groupmgr/state/resources/guest_use.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/promotion.h"
#include "node/services/executor/executor_private.h"
#include "node/services/executor/stop_timeouts.h"
#include "node/services/first_start.h"
#include "node/services/readiness.h"
#include "node/services/type_names.h"

static enum report_event classify_unrequested_stop(const struct local *l)
{
    if (l->ended)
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

static bool is_stopping_or_stopped(const struct local *l)
{
    return l->state == MONITOR_TERMINATING || !local_runs(l);
}

/* Return whether `r` needs a provider that is stopping, or whose stop is not yet replicated. When
 * the lease expires, the monitor process stops all resources, each at its own speed. A resource
 * that stops fast may be told to start again while a slow provider is still stopping, or while the
 * report of the provider's stop is in flight. That start would fail, and count as a failure. */
static bool depends_on_stopping_provider(const struct executor *x, const struct resource *r)
{
    bool there[PROVIDERS_MAX], any = false;

    for (unsigned i = 0; i < r->provider_count; i++) {
        const struct resource *p = r->providers[i];
        const struct local *l = executor_local(x, p->id);
        bool ends = p->state == RESOURCE_ONLINE && l != NULL && is_stopping_or_stopped(l);

        any |= ends;
        there[i] = p->state == RESOURCE_ONLINE && !ends;
    }
    return (any && !dependencies_are_satisfied(r, there)) ||
           executor_find_in_provider_groups(x, r->group, is_stopping_or_stopped) != NULL;
}

static bool is_storage(const struct resource *r)
{
    return resource_has_disk(r) || resource_mount_point(r) != nullptr;
}

/* Return whether `r` must wait for storage that its group is starting, so that it does not run on
 * an empty mount point if the operator has left out the dependency. Storage never waits in this
 * way, so the waits form no cycle. */
static bool would_precede_storage(const struct resource *r)
{
    if (is_storage(r) || name_equal(r->type, "IP Address"))
        return false;
    for (unsigned i = 0; i < r->group->resource_count; i++)
        if (r->group->resources[i]->state == RESOURCE_ONLINE_PENDING &&
            is_storage(r->group->resources[i]))
            return true;
    return false;
}

/* Refuse a start whose provider has failed in maintenance. Waiting would block the group until the
 * maintenance ends, and a failover would take the provider away from the administrator. */
static void refuse_start_for_failed_provider(struct executor *x, struct local *l,
                                             const struct resource *r,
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

/* Ask the cluster to retry a start that a failed provider prevented, once that is repaired. */
static void report_provider_repaired(struct executor *x, const struct resource *r)
{
    if (r->state != RESOURCE_FAILED || r->status_code != ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED)
        return;
    struct local *l = local_find_or_add(x, r->id);

    if (!l->startable_told && executor_provider_failed_in_maintenance(x, r) == NULL)
        l->startable_told = local_report(x, l, REPORT_STARTABLE, 0, NULL, r->operation);
}

static void report_leaseless_instance_stopped(struct executor *x, const struct resource *r)
{
    if (r->continues && (r->state == RESOURCE_OFFLINE || r->state == RESOURCE_FAILED) &&
        !local_may_run(local_find_or_add(x, r->id)))
        local_report(x, local_find_or_add(x, r->id), REPORT_OFFLINE, 0, NULL, r->operation);
}

static void on_deferred_start_timer(void *data)
{
    struct executor *x = data;

    for (const struct local *l = x->locals; l != NULL; l = l->hh.next)
        if (l->held)
            executor_reconcile(x, l->id);
    executor_schedule_pending_work(x);
}

/* Return whether the clone instance that `r` promotes is stuck stopping, so that `r` must fail
 * over. Other replicas may lag, so first give the agent its DemoteTimeout to recover in place. */
static bool promotion_target_stop_hangs(struct executor *x, const struct resource *r)
{
    const struct resource *copy = promotion_target_instance(r);
    const struct local *l = copy != NULL ? executor_local(x, copy->id) : NULL;

    if (l == NULL || l->obstacle == NULL)
        return false;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct type *agent = load_agent_type_from_state(executor_state(x), copy->type, &a);
    uint32_t limit_ms =
        agent != NULL ? resource_timeout_property_ms(agent, copy, "DemoteTimeout") : 0;
    bool waits = clock_boot_ms() - l->since_ms < limit_ms;

    if (waits && !x->closing && !loop_timer_is_pending(&x->stuck))
        loop_timer_start(&x->stuck, on_deferred_start_timer, STUCK_POLL_MS, 0);
    return !waits;
}

void executor_set_start_check(struct executor *x, bool (*begin)(const struct resource *, void *),
                              void *data)
{
    x->begin_start_check = begin;
    x->start_check = data;
}

void executor_finish_start_check(struct executor *x, const struct resource *r,
                                 enum report_event event, const char *refusal)
{
    struct local *l = executor_local(x, r->id);

    if (l == nullptr || l->check.operation != r->operation || !l->check.is_running)
        return;
    l->check = (struct local_start_check){r->operation, false, event, ERROR_SERVICE_ALREADY_RUNNING,
                                          xstrdup(refusal)};
    executor_reconcile(x, r->id);
    executor_schedule_pending_work(x);
}

static void begin_start_check(struct executor *x, struct local *l, const struct resource *r)
{
    executor_forget_notes(x, r->id);
    free(l->check.refusal);
    l->check = (struct local_start_check){.operation = r->operation,
                                          .event = REPORT_CANNOT_ONLINE_HERE,
                                          .code = ERROR_BAD_NETPATH,
                                          .refusal = executor_explain_missing_storage(x, r, false)};
    if (l->check.refusal == nullptr && x->begin_start_check != nullptr)
        l->check.is_running = x->begin_start_check(r, x->start_check);
}

/* Begin the check of the start of `r`, or report its refusal. Returns whether it has passed. */
static bool start_passes_check(struct executor *x, struct local *l, const struct resource *r)
{
    if (l->check.operation != r->operation)
        begin_start_check(x, l, r);
    if (l->check.refusal != nullptr)
        local_report(x, l, l->check.event, l->check.code, l->check.refusal, r->operation);
    return !l->check.is_running && l->check.refusal == nullptr;
}

/* Report that the first start of `r` may need a guard (guard.h). Returns whether it may begin. */
static bool start_is_guarded(struct executor *x, struct local *l, const struct resource *r)
{
    if (r->disk.guard != DISK_GUARD_UNKNOWN || r->disk.presumed != DISK_GUARD_UNKNOWN ||
        cluster_level(executor_state(x)) < SERVICE_GUARDS_LEVEL || !first_start_may_need_guard(r))
        return true;
    local_report(x, l, REPORT_DISK_GUARD, DISK_GUARD_UNKNOWN, nullptr, r->operation);
    return false;
}

static void request_or_defer_start(struct executor *x, struct local *l, const struct resource *r)
{
    if (resource_is_being_probed(r)) { /* A probe starts nothing, so it needs no provider. */
        local_set_start_deferred(x, l, false);
        executor_order_online(x, l, r);
        return;
    }
    const struct resource *ailing = executor_provider_failed_in_maintenance(x, r);

    /* Once a start was reported as refused, never run it: the cluster assumes that nothing runs. */
    if (l->refused == r->operation || (ailing != NULL && ailing->maintenance)) {
        refuse_start_for_failed_provider(x, l, r, ailing);
        return;
    }
    /* Defer the start while a dependency has an unreported failure, or is still stopping. */
    local_set_start_deferred(
        x, l,
        ailing != NULL || would_precede_storage(r) ||
            (depends_on_stopping_provider(x, r) && !promotion_target_stop_hangs(x, r)));
    if (l->held || resource_awaits_clone_step(r) || executor_promotion_target_is_stopping(x, r) ||
        !start_passes_check(x, l, r) || !start_is_guarded(x, l, r))
        l->idle = !local_may_run(l);
    else
        executor_order_online(x, l, r);
}

_Static_assert((int)REPORT_CODE_UNPROVED == (int)ERROR_IO_PENDING,
               "the monitor's error code is reported to the cluster unconverted");

static uint32_t get_code_for_online_report(const struct local *l, const struct resource *r)
{
    return l->code == 0 && !resource_reports_readiness(r) ? REPORT_CODE_UNPROVED : l->code;
}

static bool would_wait_at_next_level(struct executor *x, const struct local *l,
                                     const struct resource *r)
{
    if (l->guard != DISK_GUARD_WAIT || resource_has_disk(r) ||
        cluster_level(executor_state(x)) >= SERVICE_GUARDS_LEVEL)
        return false;
    if (r->group->set != NULL)
        return resource_promotion(r) != NULL;
    return r->self_fencing == 0 && ((l->guard_flags & DISK_FLAG_FILE_SERVER) != 0 ||
                                    service_fencing_for_start(r) == DISK_FENCING_AUTO);
}

static void report_status_notice(struct executor *x, struct local *l, const struct resource *r)
{
    if (l->operation != r->operation || !local_runs(l) || l->state == MONITOR_TERMINATING)
        return;
    const char *text = l->notice != NULL ? l->notice : "";
    char both[MONITOR_NOTICE_BYTES_MAX + 1];
    bool warns = l->notice_warns || l->seems_hung;
    const char *own = l->seems_hung
                          ? "the service seems to hang, since it accepts none of its waiting "
                            "clients; it fails if that lasts for its PendingTimeout"
                          : l->own_notice;

    if (own == NULL && would_wait_at_next_level(x, l, r))
        own = executor_would_pin_at_next_level(x, r) ? NOTICE_WILL_WAIT "; " NOTICE_WILL_STAY
                                                     : NOTICE_WILL_WAIT;
    else if (own == NULL && executor_would_pin_at_next_level(x, r))
        own = NOTICE_WILL_STAY;
    if (own != NULL &&
        snprintf(both, sizeof both, "%s%s%s", text, *text ? "; " : "", own) < (int)sizeof both)
        text = both;
    if (warns != r->notice_warns || strcmp(text, r->notice != NULL ? r->notice : "") != 0)
        local_report(x, l, REPORT_NOTICE, warns, *text ? text : NULL, r->operation);
}

void executor_set_resource_notice(struct executor *x, uint64_t resource, const char *text)
{
    struct local *l = executor_local(x, resource);

    if (l == NULL || l->own_notice == text)
        return;
    l->own_notice = text;
    executor_reconcile(x, resource);
    executor_schedule_pending_work(x);
}

/* The lease is the guard that the cluster assumes for most services, so they cost no report. */
static bool service_guard_is_news(struct executor *x, const struct local *l,
                                  const struct resource *r)
{
    return cluster_level(executor_state(x)) >= SERVICE_GUARDS_LEVEL &&
           (l->guard != DISK_GUARD_UNNEEDED || r->disk.guard != DISK_GUARD_UNKNOWN ||
            r->disk.presumed != DISK_GUARD_UNKNOWN);
}

/* Report disk protection before any outcome: even a failed start may have reserved the disk. */
static void report_disk_protection(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    if (l == NULL || l->operation != r->operation || r->state == RESOURCE_OFFLINE ||
        r->state == RESOURCE_FAILED ||
        (resource_has_disk(r) ? r->disk.fencing == DISK_FENCING_NONE
                              : !service_guard_is_news(x, l, r)))
        return;
    /* Skip a resource that has stopped already: its disk protection is from an earlier run. */
    if (r->state == RESOURCE_OFFLINE_PENDING && !local_runs(l))
        return;
    struct disk_report now = {l->guard, l->guard_flags & UINT32_MAX >> REPORT_GUARD_BITS,
                              l->guard_why};
    if (now.guard != DISK_GUARD_UNKNOWN && now.guard != DISK_GUARD_NONE &&
        (now.guard != r->disk.guard || now.flags != (r->disk.flags & ~(uint32_t)DISK_TEST_FAILED)))
        local_report(x, l, REPORT_DISK_GUARD, now.guard | now.flags << REPORT_GUARD_BITS, now.why,
                     r->operation);
}

/* Report that `r` has started, or fail it if the start has not brought the mounts of its data. */
static void finish_start(struct executor *x, struct local *l, const struct resource *r)
{
    char *missing =
        resource_is_being_probed(r) ? nullptr : executor_explain_missing_storage(x, r, true);

    if (missing != nullptr)
        monitor_fail_with(x->monitor, r->id, r->operation, missing);
    else
        local_report(x, l, REPORT_ONLINE, get_code_for_online_report(l, r), l->text, r->operation);
    free(missing);
}

static void reconcile_online_pending(struct executor *x, struct local *l, const struct resource *r)
{
    /* If the resource started without its saved state (of a VM, say), report that even if it has
     * stopped since: a restart would hide the loss. The stop is reported afterwards. */
    bool is_told = local_has_unapplied_report(x, l) &&
                   (l->told == REPORT_ONLINE || report_is_failure(l->told));

    if (l->state_lost == r->operation && !is_told &&
        (l->operation != r->operation || l->state != MONITOR_ONLINE)) {
        local_report(x, l, REPORT_ONLINE, ERROR_RESOURCE_FAILED,
                     "the resource started without resuming its saved state", r->operation);
        return;
    }
    /* Do not repeat a start during which the monitor process died. A failure report may already be
     * in flight, and the cluster would then assume that the resource does not run. */
    if (l->lost >= r->operation ||
        (x->lost_by_former >= r->operation && l->operation != r->operation)) {
        local_report(x, l, REPORT_FAILED, ERROR_RESOURCE_NOT_ONLINE, "its monitor exited",
                     r->operation);
        return;
    }
    if (l->operation != r->operation) {
        /* After `cluster release`, refuse any start, such as one after a cancelled stop. */
        if (cluster_is_released(executor_state(x)))
            local_report(
                x, l, REPORT_CANNOT_ONLINE_ANYWHERE, ERROR_INVALID_STATE,
                "nothing starts while the services are released (`holdfast cluster release`)",
                r->operation);
        else if (l->ordered != r->operation || !l->ordered_online)
            request_or_defer_start(x, l, r);
        return;
    }
    /* Report the resource's status text first, so that a caller waiting for Online sees it. */
    report_status_notice(x, l, r);
    if (l->state == MONITOR_ONLINE)
        finish_start(x, l, r);
    else if (!local_runs(l))
        local_report(x, l, classify_unrequested_stop(l), l->code, l->text, r->operation);
    else if (r->fail_requested)
        monitor_fail(x->monitor, r->id, r->operation);
}

/* Report a finished stop, with an error code unless the resource stopped as requested. */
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

/* Return whether the resource died with the monitor process, and that is not yet replicated. */
static bool resource_died_with_monitor(const struct executor *x, const struct local *l)
{
    return !l->idle && l->operation == 0 && l->ordered == 0 &&
           (l->lost != 0 || x->lost_by_former != 0);
}

/* Handle a resource that refused to stop and still runs. If the stop is now mandatory (say, the
 * node shuts down), order it again: reporting the refusal would get the resource killed, not
 * stopped gracefully. Do the same if the lock that refused the stop is now overridden. */
static void handle_refused_stop(struct executor *x, struct local *l, const struct resource *r)
{
    bool overrides_lock =
        l->code == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS && !resource_stop_heeds_locks(r);

    if (overrides_lock || !resource_may_refuse_stop(r))
        executor_order_offline(x, l, r);
    else
        local_report(x, l, REPORT_STAYS_ONLINE, l->code, l->text, r->operation);
}

static void reconcile_offline_pending(struct executor *x, struct local *l, const struct resource *r)
{
    if (r->terminate && local_runs(l) && l->state != MONITOR_TERMINATING) {
        /* Terminate whichever run of the resource exists. A stop request must still follow: the
         * monitor process reports the stop under that request's operation number. */
        monitor_terminate(x->monitor, r->id);
        return;
    }
    if (resource_died_with_monitor(x, l) && !r->terminate) {
        local_report(x, l, REPORT_OFFLINE, ERROR_PROCESS_ABORTED,
                     "the resource was killed during its graceful stop, because its monitor exited",
                     r->operation);
        return;
    }
    if (l->operation != r->operation) {
        if ((l->ordered != r->operation || l->ordered_online) && !resource_awaits_clone_step(r))
            executor_order_offline(x, l, r);
        return;
    }
    if (l->state == MONITOR_OFFLINE)
        report_stopped(x, l, r);
    else if (l->state == MONITOR_FAILED)
        local_report(x, l, REPORT_FAILED, l->code, l->text, r->operation);
    else if (l->state == MONITOR_ONLINE)
        handle_refused_stop(x, l, r);
    else if (r->fail_requested)
        monitor_fail(x->monitor, r->id, r->operation);
    else
        executor_withdraw_stop(x, l, r);
}

/* Report an embedded failure (something within the running resource failed), or its end. Report it
 * only once: the policy may ignore it, and then the replicated state continues to differ from what
 * the monitor process says. */
static void report_embedded_failure_change(struct executor *x, struct local *l,
                                           const struct resource *r)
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
               "a lock reason that the cluster state truncates would be reported endlessly");

static bool driver_lock_needs_report(const struct local *l, const struct resource *r)
{
    const struct resource_lock *known = resource_driver_lock(r);

    if (known == NULL || l->lock == NULL)
        return (known == NULL) != (l->lock == NULL);
    return strcmp(l->lock, known->reason != NULL ? known->reason : "") != 0;
}

/* Report a change of the resource's lock: a resource may lock itself even while it is pending. */
static void report_lock(struct executor *x, struct local *l, const struct resource *r)
{
    if (l->operation == r->operation && local_runs(l) && driver_lock_needs_report(l, r))
        local_report(x, l, l->lock != NULL ? REPORT_LOCKED : REPORT_UNLOCKED, 0, l->lock,
                     r->operation);
}

/* Get the error code to report for the failure of `r`. If `r` was already down in maintenance, do
 * not blame the lease expiry: the cluster would restart what the administrator had stopped. */
static uint32_t get_code_for_failure_report(const struct local *l, const struct resource *r)
{
    bool was_down = r->maintenance && !r->with_cluster && l->ailed == r->operation;

    return was_down && l->code == ERROR_CLUSTER_NODE_DOWN ? ERROR_RESOURCE_NOT_ONLINE : l->code;
}

static void sync_client_lock(const struct executor *x, const struct local *l,
                             const struct resource *r)
{
    bool is_locked = r->lock_count > (resource_driver_lock(r) != NULL ? 1U : 0U);

    if (l->state == MONITOR_ONLINE && l->client_locked != is_locked)
        monitor_set_client_lock(x->monitor, r->id, r->operation, is_locked);
}

static void report_guest_use(struct executor *x, struct local *l, const struct resource *r)
{
    if (l->guest_memory_mib != 0 && !guest_use_equals(r, l->guest_memory_mib, l->guest_links))
        local_report(x, l, REPORT_GUEST_USE, l->guest_memory_mib, l->guest_links, r->operation);
}

/* Get the reason to report for the failure that the cluster has requested; NULL: a client has asked
 * for it. The component may have recovered meanwhile, but then the state has the reason. */
static const char *reason_of_requested_failure(const struct local *l, const struct resource *r)
{
    enum { EMBEDDED_RECOVER = 2 };

    if (!r->embedded_failure || r->embedded_failure_action != EMBEDDED_RECOVER)
        return NULL;
    if (l->embedded_failure)
        return l->text;
    return r->status_code == 0 ? r->status_text : nullptr;
}

static void reconcile_online(struct executor *x, struct local *l, const struct resource *r)
{
    if (l->operation != r->operation && local_runs(l)) {
        /* Another run of the resource is active. Report a failure only once that has stopped. */
        if (l->state != MONITOR_TERMINATING)
            monitor_terminate(x->monitor, r->id);
        return;
    }
    if (l->ended && l->operation == r->operation) {
        bool is_demoted = r->original != NULL && resource_promotion(r) != NULL;

        local_report(x, l, is_demoted ? REPORT_STOPPED_BY_DEMOTE : classify_unrequested_stop(l), 0,
                     l->text, r->operation);
        return;
    }
    if (!local_runs(l) && l->operation != r->operation && r->operation <= x->wound_down_index) {
        local_report(x, l, REPORT_FAILED, ERROR_CLUSTER_NODE_DOWN,
                     "it was stopped because the quorum was ending", r->operation);
        return;
    }
    if (!local_runs(l)) {
        bool ours = l->operation == r->operation;
        local_report(x, l, ours ? classify_unrequested_stop(l) : REPORT_FAILED,
                     ours ? get_code_for_failure_report(l, r) : ERROR_RESOURCE_NOT_ONLINE,
                     ours ? l->text : "its monitor exited", r->operation);
        return;
    }
    executor_fail_disk_dependents(x, l, r);
    executor_sync_maintenance_mode(x, r);
    sync_client_lock(x, l, r);
    bool is_stray = instance_is_unexpectedly_promoted(l, r);
    if (is_stray && !r->maintenance && !r->owes_probe)
        monitor_demote(x->monitor, r->id);
    /* Flag a timer resource's lock change as still to be reported: the timer starts no job until
     * its lock is committed, and its last unlock applied. */
    if (resource_is_timer(r))
        local_set_outcome_unreported(x, l,
                                     driver_lock_needs_report(l, r) &&
                                         (l->lock == NULL || !local_has_unapplied_report(x, l)));
    if (r->fail_requested)
        monitor_fail_with(x->monitor, r->id, r->operation, reason_of_requested_failure(l, r));
    else if (driver_lock_needs_report(l, r))
        report_lock(x, l, r);
    else if (r->owes_probe && l->state == MONITOR_ONLINE && !l->unwatched && !l->probing &&
             !l->ailing && (l->promoted || !instance_is_promoted(r)))
        local_report(x, l, is_stray ? REPORT_FOUND_PROMOTED : REPORT_PROBED, 0, NULL, r->operation);
    else
        report_embedded_failure_change(x, l, r);
    /* A promotion is held by the report of its copy, which its own report would undo. */
    if (l->ailing != r->down_in_maintenance && (l->unwatched || !l->ailing) &&
        !resource_is_promotion(r) && cluster_level(executor_state(x)) >= 8)
        local_report(x, l, REPORT_DOWN_IN_MAINTENANCE, l->ailing, nullptr, r->operation);
    report_status_notice(x, l, r);
    report_guest_use(x, l, r);
}

/* Report what blocks the stop of `r`, which may be the stop of an earlier run of `r`. */
static void report_what_blocks_stop(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    if (l == NULL || r->state == RESOURCE_OFFLINE || r->state == RESOURCE_FAILED)
        return;
    if (strcmp(l->obstacle != NULL ? l->obstacle : "", r->obstacle != NULL ? r->obstacle : "") != 0)
        local_report(x, l, REPORT_OBSTACLE, 0, l->obstacle, r->operation);
}

/* Terminate resource `id` if a previous daemon died while stopping it without the cluster
 * (executor_wind_down()). That stop has a higher operation number than any order of the cluster, so
 * the monitor process refuses all orders until it has forgotten the stop. A graceful stop may
 * finish, unless `hurry` is set. Returns true while the monitor process remembers that stop. */
static bool clear_interrupted_shutdown_stop(struct executor *x, uint64_t id, bool hurry)
{
    const struct local *l = executor_local(x, id);

    if (l == NULL || (l->operation & WIND_DOWN_LIFE) == 0)
        return false;
    x->wound_down_index = MAX(x->wound_down_index, l->operation & ~WIND_DOWN_LIFE);
    if (!local_runs(l) || (hurry && l->state != MONITOR_TERMINATING))
        monitor_terminate(x->monitor, id);
    return true;
}

/* Return whether `r` is to start, but still runs from before the lease was lost. Do not send it new
 * settings yet, or the monitor process would mistake the old run for the requested one. */
static bool still_runs_from_expired_lease(const struct local *l, const struct resource *r)
{
    return l->suspension.continues && r->state == RESOURCE_ONLINE_PENDING &&
           l->operation < r->operation && l->ordered != r->operation;
}

/* Send changed health checks and StopTimeout of `r` to the monitor process in advance: that process
 * stops a failed resource without asking the daemon. */
static void sync_stop_timeout(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    /* The monitor process accepts no properties during a stop. Send them if the stop is refused,
     * or is stuck. */
    if (l != NULL && local_may_run(l) && !still_runs_from_expired_lease(l, r) &&
        (r->state != RESOURCE_OFFLINE_PENDING || l->ordered != r->operation ||
         (l->state == MONITOR_TERMINATING && l->obstacle != NULL)))
        executor_tell_stop_timeout(x, l, r);
}

static void sync_suspension_settings(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    if (l != NULL && local_may_run(l) && !still_runs_from_expired_lease(l, r))
        executor_reconcile_suspension(x, l, r);
}

static void sync_stop_instructions(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    if (l != NULL && local_may_run(l) &&
        (r->state == RESOURCE_ONLINE || r->state == RESOURCE_ONLINE_PENDING))
        executor_tell_instructions(x, l, r);
}

/* Pass on the stop instructions for `r` although this daemon has not joined: the lease may expire
 * before it does. That starts and stops nothing, and the monitor process ignores the instructions
 * of a stale state. A pending stop counts, too, because this daemon cannot order it yet. */
static void sync_stop_instructions_before_join(struct executor *x, const struct resource *r)
{
    struct local *l = executor_local(x, r->id);

    if (l != NULL && local_runs(l) && r->operation >= l->operation &&
        r->state != RESOURCE_OFFLINE && r->state != RESOURCE_FAILED)
        executor_tell_instructions(x, l, r);
}

/* Terminate a resource that must not run on this node. `r` is NULL if it was deleted. */
static void reconcile_undesired_resource(struct executor *x, struct local *l,
                                         const struct resource *r)
{
    l->idle = !local_may_run(l);
    if (local_runs(l) && l->state != MONITOR_TERMINATING)
        monitor_terminate(x->monitor, l->id);
    if (r != NULL || local_runs(l) || l->reporting > 0)
        return;
    /* The monitor process remembers each resource until it is terminated. It then reports operation
     * 0 for the resource, so the order is not repeated forever. */
    if (l->operation != 0)
        monitor_terminate(x->monitor, l->id);
    local_free(x, l);
}

void executor_reconcile(struct executor *x, uint64_t id)
{
    const struct resource *r = cluster_resource(executor_state(x), id);
    bool mine = r != NULL && r->group->owner == x->self;

    if (x->monitor == NULL || x->winding_down)
        return;
    if (x->incarnation == 0) {
        if (mine)
            sync_stop_instructions_before_join(x, r);
        return;
    }
    if (clear_interrupted_shutdown_stop(x, id, !mine || r->terminate || r->fail_requested) ||
        executor_reconcile_orphan(x, executor_local(x, id), r))
        return;
    if (mine) {
        sync_stop_timeout(x, r);
        report_disk_protection(x, r);
    }
    if (mine && r->state == RESOURCE_ONLINE_PENDING) {
        reconcile_online_pending(x, local_find_or_add(x, id), r);
        report_lock(x, local_find_or_add(x, id), r);
    } else if (mine && r->state == RESOURCE_OFFLINE_PENDING) {
        reconcile_offline_pending(x, local_find_or_add(x, id), r);
        report_status_notice(x, local_find_or_add(x, id), r);
    } else if (mine && r->state == RESOURCE_ONLINE) {
        /* After a restart of the daemon, the monitor has reported before the replica knew `r`. */
        local_notify_observer(x, local_find_or_add(x, id));
        reconcile_online(x, local_find_or_add(x, id), r);
    } else if (executor_local(x, id) != NULL) {
        reconcile_undesired_resource(x, executor_local(x, id), r);
    }
    if (mine) {
        sync_stop_instructions(x, r);
        report_what_blocks_stop(x, r);
        report_provider_repaired(x, r);
        report_leaseless_instance_stopped(x, r);
        sync_suspension_settings(x, r);
        if (instance_needs_notification(r))
            executor_send_clone_notification(x, local_find_or_add(x, id), r);
        executor_reconcile_instance_or_promotion(x, r);
    }
    executor_reconcile_data(x, id, r);
}
