/* Tells a guardian when the lease is over, without help from its monitor (lease_end.h). */
#include <sys/timerfd.h>

#include "base/clock.h"
#include "resources/run/lease_end.h"
#include "resources/run/warden.h"

enum {
    /* When the lease ends, the guardian acts this much later than the monitor, which can report
     * more. This is well below the smallest guard_ms, so the guardian, too, acts before the lease
     * ends for the other nodes. */
    LEASE_GRACE_MS = 8,
    /* The guardian wakes up this long before the deadline, to check whether the deadline was moved
     * to an earlier time. That happens when more services run (lease.h). */
    LEASE_LOOK_MS = 250,
    /* If the monitor has not begun to stop a driven resource this long after the end of the lease,
     * it is frozen. The guardian then acts, so that the budget is left for the clean-up. */
    DRIVER_GRACE_MS = 100,
};

/* Get when the guardian must end everything without an order of the monitor; 0: never. A service
 * with a budget is not stopped in order then: that would be the task of the monitor, which is
 * frozen or not given the processor. */
static uint64_t own_deadline(const struct warden *w)
{
    uint64_t at_ms = w->deadline == NULL ? 0 : atomic_load(&w->deadline->at_ms);
    uint32_t budget_ms = w->plan->budget_ms;

    if (w->plan->driver != NULL && !w->stopping && budget_ms > DRIVER_GRACE_MS)
        budget_ms = DRIVER_GRACE_MS;
    return at_ms == 0 ? 0 : at_ms + budget_ms + LEASE_GRACE_MS;
}

void warden_arm_timer(struct warden *w)
{
    uint64_t at_ms = own_deadline(w);
    struct itimerspec at = {0};

    if (w->timer < 0 || at_ms == w->armed_ms)
        return;
    w->armed_ms = at_ms;
    if (at_ms != 0) {
        if (at_ms > clock_boot_ms() + LEASE_LOOK_MS)
            at_ms -= LEASE_LOOK_MS;
        at_ms = clock_timer_ms(at_ms);
        at.it_value.tv_sec = (time_t)(at_ms / 1000);
        at.it_value.tv_nsec = (long)(at_ms % 1000 * 1000000);
    }
    timerfd_settime(w->timer, TFD_TIMER_ABSTIME, &at, NULL);
}

bool warden_lease_is_over(const struct warden *w)
{
    uint64_t at_ms = own_deadline(w);

    return at_ms != 0 && clock_boot_ms() >= at_ms;
}

bool warden_is_too_late(const struct warden *w)
{
    uint64_t at_ms = w->deadline != NULL ? atomic_load(&w->deadline->at_ms) : 0;

    return at_ms != 0 && clock_boot_ms() >= at_ms;
}
