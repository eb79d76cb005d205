/* Lets a guardian detect lease expiry, without help from its monitor (lease_end.h). */
#include <sys/param.h>

#include "base/clock.h"
#include "resources/guardian/child.h"
#include "resources/guardian/lease_end.h"
#include "resources/holds/holds.h"

enum {
    /* When the lease expires, the guardian acts this much later than the monitor, which can report
     * more. This is well below the smallest guard_ms, so the guardian, too, acts before the lease
     * expires for the other nodes. */
    LEASE_GRACE_MS = 8,
    /* The guardian wakes up this long before the deadline, to check whether the deadline was moved
     * to an earlier time. That happens when more services run (lease.h). */
    LEASE_POLL_MS = 250,
    RING_MS = 10, /* A guardian with its own timer fires the shared one this early. */
    /* If the monitor has not begun to stop a driven resource or a one-shot command this long after
     * the end of the lease, it is frozen. The guardian then acts, so that the budget is left for
     * the clean-up. */
    UNDO_GRACE_MS = 100,
    STOP_POLL_MS = 50, /* How often the guardian polls a driver's stop while the alarm rings. */
};

/* Get when the lease expires; 0: it is not enforced for this service. */
static uint64_t enforced_expiry_ms(const struct child *w)
{
    if (w->deadline == NULL || w->suspension.allowed_ms == GUARDIAN_CONTINUES)
        return 0;
    return atomic_load(&w->deadline->at_ms);
}

/* Get how long after the end of the lease the guardian leaves the service to the monitor. */
static uint32_t monitor_grace_ms(const struct child *w)
{
    const struct guardian_driver *driver = w->plan->driver;
    uint32_t budget_ms = w->plan->budget_ms;

    if (child_is_suspended(w) || child_may_suspend(w))
        return w->suspension.limit_ms;
    if ((driver != NULL || w->plan->one_shot) && !w->stopping)
        return budget_ms < UNDO_GRACE_MS ? budget_ms : UNDO_GRACE_MS;
    /* A stop that knows its timeout may do its real work last, such as a forced kill. */
    if (driver != NULL && w->main != 0 && holds_has_timely_stop(driver->holds_fd))
        return budget_ms;
    /* Otherwise a stop that hangs would use up the budget, and the clean-up would come when the
     * group runs elsewhere. */
    if (driver != NULL && holds_find(driver->holds_fd, HOLD_UNDO, NULL))
        return holds_stop_share_ms(budget_ms);
    return budget_ms;
}

uint64_t child_role_deadline(const struct child *w)
{
    const struct guardian_driver *driver = w->plan->driver;
    uint64_t at_ms = enforced_expiry_ms(w);
    struct hold hold;

    if (at_ms == 0 || driver == NULL || !driver->promotable ||
        !holds_find(driver->holds_fd, HOLD_ROLE, &hold))
        return UINT64_MAX;
    return at_ms + hold.role.budget_ms + LEASE_GRACE_MS;
}

/* Get when the guardian must kill or freeze everything without an order of the monitor; 0: never. A
 * service with a budget is not stopped gracefully then: that would be the task of the monitor,
 * which is frozen or not given the CPU. */
static uint64_t guardian_deadline_ms(const struct child *w)
{
    uint64_t at_ms = enforced_expiry_ms(w);

    if (at_ms == 0)
        return 0;
    at_ms += monitor_grace_ms(w) + LEASE_GRACE_MS;
    return child_is_suspended(w) ? at_ms : MIN(at_ms, child_role_deadline(w));
}

int child_watch_lease(struct child *w)
{
    uint64_t end_ms, at_ms = 0;
    bool rings;

    if (w->timer < 0)
        return -1;
    /* Read in this order: if the alarm has not fired, it covers the expiry that is read next. */
    rings = lease_end_rings(w->deadline);
    end_ms = atomic_load(&w->deadline->at_ms);
    if (!rings && !w->rests && end_ms != 0 && clock_boot_ms() + RING_MS >= end_ms) {
        lease_end_ring(w->deadline);
        rings = true;
    }
    if (rings)
        at_ms = guardian_deadline_ms(w);
    else if (!w->rests)
        at_ms = end_ms;
    /* No timer would wake this guardian if a lease that is not enforced began to be. */
    if (rings && at_ms == 0)
        at_ms = clock_boot_ms() + LEASE_POLL_MS;
    if (rings && w->stopping && w->plan->driver != NULL && at_ms > clock_boot_ms() + STOP_POLL_MS)
        at_ms = clock_boot_ms() + STOP_POLL_MS;
    /* A monitor that is frozen now may have ordered a promotion in the lease's last moment. */
    if (rings && !w->stopping && !child_is_suspended(w) && w->plan->driver != NULL &&
        w->plan->driver->promotable)
        at_ms = MIN(at_ms, clock_boot_ms() + LEASE_GRACE_MS);
    if (at_ms != w->armed_ms)
        lease_end_arm(w->timer,
                      at_ms > clock_boot_ms() + LEASE_POLL_MS ? at_ms - LEASE_POLL_MS : at_ms);
    w->armed_ms = at_ms;
    return rings ? -1 : w->deadline->alarm;
}

bool child_deadline_has_passed(const struct child *w)
{
    uint64_t at_ms = guardian_deadline_ms(w);

    return at_ms != 0 && clock_boot_ms() >= at_ms;
}

void child_record_lease_expiry(const struct child *w)
{
    uint64_t at_ms = enforced_expiry_ms(w);

    if (w->plan->driver != NULL && at_ms != 0 && clock_boot_ms() >= at_ms + LEASE_GRACE_MS)
        holds_record_lease_expiry(w->plan->driver->holds_fd, at_ms);
}

bool child_lease_has_expired(const struct child *w)
{
    uint64_t at_ms = enforced_expiry_ms(w);

    return at_ms != 0 && clock_boot_ms() >= at_ms;
}
