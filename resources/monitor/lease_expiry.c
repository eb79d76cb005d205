/* Decides what the monitor may run, and stops all of it when the lease has expired. */
#include "base/error.h"
#include "net/message.h"
#include "resources/monitor/host_private.h"
#include "resources/monitor/life.h"

bool host_may_start(const struct life *life, struct unit_refusal *ret, void *data)
{
    struct host *h = data;

    if (h->shutting_down) {
        *ret = (struct unit_refusal){.code = ERROR_SHUTDOWN_IN_PROGRESS,
                                     .text = "not started: the monitor is shutting down"};
        return false;
    }
    if (self_fencing_is_trying(&h->fencing)) {
        *ret = (struct unit_refusal){
            .refusal = MONITOR_REFUSES_NODE,
            .code = ERROR_CLUSTER_NODE_SHUTTING_DOWN,
            .text = "not started: a watchdog test is about to reset this node"};
        return false;
    }
    if (!lease_check(h->lease)) {
        *ret = (struct unit_refusal){.code = ERROR_CLUSTER_NODE_DOWN,
                                     .text = "not started: the node's lease expired"};
        return false;
    }
    if (!life->self_fencing)
        return true;
    *ret = (struct unit_refusal){.text = h->refusal};
    ret->code =
        self_fencing_admit(&h->fencing, life->context.budget_ms, h->refusal, sizeof h->refusal);
    /* Another node may have a watchdog that works. */
    if (ret->code != ERROR_RETRY)
        ret->refusal = MONITOR_REFUSES_NODE;
    return ret->code == 0;
}

uint32_t host_hold_watchdog(uint32_t budget_ms, uint32_t *ret_flags, char *message, size_t size,
                            void *data)
{
    struct host *h = data;

    return self_fencing_admit_disk(&h->fencing, budget_ms, ret_flags, message, size);
}

void host_try_watchdog(struct host *h, struct rpc_request *r)
{
    char message[256];
    struct message m;
    unsigned timeout_s;
    uint32_t lasts_ms;
    uint32_t rc = self_fencing_try(&h->fencing, &timeout_s, &lasts_ms, message, sizeof message);

    if (rc != 0) {
        rpc_reply_error(r, rc, message);
        return;
    }
    struct sink *s = message_begin_map(&m);

    sink_kv_uint(s, "timeout_ms", (uint64_t)timeout_s * 1000);
    sink_kv_uint(s, "lasts_ms", lasts_ms);
    message_reply(r, &m);
}

static bool is_guarded(const struct host *h, const struct unit *u)
{
    uint32_t budget_ms;

    return (unit_is_expired(u) && h->fencing.watchdog.how != SELF_FENCE_AUTO) ||
           unit_needs_watchdog(u, &budget_ms);
}

void host_update_fencing(struct host *h)
{
    struct self_fencing_facts facts = {0};
    struct entry *e, *next;
    uint32_t budget_ms;

    if (h->fencing.watchdog.how == SELF_FENCE_NONE)
        return; /* Without self-fencing nothing can be guarded. */
    HASH_ITER(hh, h->entries, e, next)
    {
        e->guarded = is_guarded(h, e->unit);
        facts.overdue |= unit_is_expired(e->unit);
        if (!unit_needs_watchdog(e->unit, &budget_ms))
            continue;
        if (!facts.guarded || budget_ms < facts.budget_ms)
            facts.budget_ms = budget_ms;
        facts.guarded = true;
    }
    self_fencing_update(&h->fencing, &facts);
}

void host_update_fencing_for(struct host *h, uint64_t id)
{
    struct entry *e;

    HASH_FIND(hh, h->entries, &id, sizeof id, e);
    if (e != NULL && (e->guarded || is_guarded(h, e->unit)))
        host_update_fencing(h);
}

/* Fail the resources with SelfFencing. Only a reset is sure to stop them, so they must not run
 * without a working watchdog. */
void host_on_fencing_broken(const char *text, void *data)
{
    struct host *h = data;
    struct entry *e, *next;
    uint32_t budget_ms;

    HASH_ITER(hh, h->entries, e, next)
    if (unit_needs_watchdog(e->unit, &budget_ms))
        unit_fail(e->unit, unit_operation(e->unit), ERROR_RESOURCE_FAILED, text);
}

void host_follow_deadlines(struct host *h)
{
    uint64_t first_ms = 0;
    struct entry *e, *next;

    HASH_ITER(hh, h->entries, e, next)
    {
        uint64_t hard_ms =
            unit_is_suspended(e->unit) ? suspension_kill_time_ms(h, e) : unit_hard_ms(e->unit);

        if (hard_ms != 0 && (first_ms == 0 || hard_ms < first_ms))
            first_ms = hard_ms;
    }
    lease_remind(h->lease, first_ms);
    host_update_fencing(h);
}

void host_on_late(void *data)
{
    struct host *h = data;
    uint64_t now_ms = lease_now_ms(h->lease);
    struct entry *e, *next;

    HASH_ITER(hh, h->entries, e, next)
    if (unit_hard_ms(e->unit) != 0 && unit_hard_ms(e->unit) <= now_ms)
        unit_kill_overdue(e->unit);
    else if (suspension_kill_time_ms(h, e) != 0 && suspension_kill_time_ms(h, e) <= now_ms)
        unit_kill_suspended(e->unit, now_ms, "its SuspendTimeout has passed");
    host_follow_deadlines(h);
}

/* Freeze or kill all services first, before anything is logged or reported: each has the same short
 * time to exit. Resources with a budget are stopped gracefully instead. */
void host_on_lease_expired(void *data)
{
    struct host *h = data;
    struct entry *e, *next;

    suspend_groups_on_lease_expiry(h);
    guardians_kill(h->guardians);
    HASH_ITER(hh, h->entries, e, next)
    if (!unit_stays_suspended(e->unit) && !unit_runs_without_lease(e->unit))
        unit_expire(e->unit, lease_end_ms(h->lease), ERROR_CLUSTER_NODE_DOWN, "lease expired");
    host_follow_deadlines(h);
}
