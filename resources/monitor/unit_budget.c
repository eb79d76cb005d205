/* Stops a resource when its node's lease has expired: at once, or, if it has a budget
 * (TerminateBudget), after trying to stop it gracefully. */
#include <assert.h>

#include "base/log/log.h"
#include "resources/monitor/unit_private.h"

/* Stop a resource that has a budget as if it were taken offline, with the instructions that it has
 * got in advance, unless its type is killed at once. If
 * it is being stopped or terminated already, let that go on. Its state is TERMINATING until it has
 * stopped. */
static void unit_stop_until(struct unit *u, uint64_t hard_ms, uint32_t code, const char *text)
{
    bool stops = u->state == MONITOR_OFFLINE_PENDING;

    assert(hard_ms != 0);
    u->hard_ms = hard_ms;
    if (u->state == MONITOR_TERMINATING) {
        if (!u->forget)
            unit_end(u, MONITOR_FAILED, code, text);
        return;
    }
    unit_begin_end(u, MONITOR_FAILED, code, text);
    u->life->context.must_stop = true;
    if (u->life->context.type->ends_at_once || u->suspension.phase == PHASE_KILLED) {
        u->terminated = true;
        u->life->ops->terminate(u->handler);
    } else if (!stops) {
        unit_request_stop(u);
    }
}

void unit_kill_overdue(struct unit *u)
{
    if (u->hard_ms == 0)
        return;
    log_warn("resource", "%s: graceful stop did not finish; killing the resource", u->name);
    u->hard_ms = 0;
    u->expired = true;
    if (!u->terminated)
        u->life->ops->terminate(u->handler);
    else if (u->life->ops->hurry != NULL)
        u->life->ops->hurry(u->handler);
    u->terminated = true;
}

uint64_t unit_hard_ms(const struct unit *u)
{
    return u->hard_ms;
}

bool unit_is_expired(const struct unit *u)
{
    return unit_is_live(u) && u->expired;
}

bool unit_needs_watchdog(const struct unit *u, uint32_t *ret_budget_ms)
{
    if (!unit_is_live(u) || !u->life->self_fencing)
        return false;
    *ret_budget_ms = u->life->context.budget_ms;
    return true;
}

void unit_expire(struct unit *u, uint64_t end_ms, uint32_t code, const char *text)
{
    struct life *waiting = u->waiting;

    u->waiting = NULL;
    if (waiting != NULL) { /* The report of this stop answers the waiting order, too. */
        u->operation = waiting->operation;
        life_free(waiting);
    }
    if (!unit_is_live(u) || u->hard_ms != 0)
        return;
    if (u->life->context.budget_ms > 0) {
        unit_stop_until(u, end_ms + life_hard_ms(u->life), code, text);
        return;
    }
    u->expired = true;
    if (!u->forget)
        unit_end(u, MONITOR_FAILED, code, text);
}
