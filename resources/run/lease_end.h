/* The end of the lease, in memory that the monitor shares with its guardians. Each of them acts on
 * it, so the first one that gets the processor ends the services.
 *
 * The monitor alone is not enough: while it is frozen or not given the processor, its services run
 * on. Invariant: the time is never later than the deadline that the daemon told the monitor, since
 * only the monitor writes it (lease.c). So a guardian ends only services that had to end anyway. A
 * renewal may wait unread in the socket of a frozen monitor. It would not have saved the services:
 * a monitor that wakes up after the end of the lease ends them before it takes the renewal.
 *
 * The time is lease_end_ms(), when the monitor begins to end services. The more services run, the
 * earlier this time is, compared with the daemon's deadline. A service with a budget
 * (TerminateBudget) may end later, by at most that budget.
 *
 * The mapping survives fork(), not exec(). Any process, any thread. */
#ifndef HOLDFAST_RESOURCES_LEASE_END_H
#define HOLDFAST_RESOURCES_LEASE_END_H

#include <stdatomic.h>
#include <stdint.h>

struct lease_end {
    _Atomic uint64_t at_ms; /* clock_boot_ms(); 0: not enforced. */
};

/* Map the memory. NULL with errno if there is none. At first no deadline is enforced. */
struct lease_end *lease_end_new(void);
void lease_end_free(struct lease_end *d);

#endif
