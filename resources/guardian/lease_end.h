/* The lease's expiry time, in memory that the monitor shares with its guardians. Each of them acts
 * on it, so the first one that gets the CPU stops the services.
 *
 * The monitor alone is not enough: while it is frozen or not given the CPU, its services run on.
 * Invariant: the time is never later than the deadline that the daemon gave the monitor, since only
 * the monitor writes it (lease.c). So a guardian stops only services that had to stop anyway. A
 * renewal may wait unread in the socket of a frozen monitor. It would not have saved the services:
 * a monitor that wakes up after lease expiry stops them before it takes the renewal.
 *
 * The time is lease_end_ms(), when the monitor begins to stop services. The more services run, the
 * earlier this time is, compared with the daemon's deadline. A service with a budget
 * (TerminateBudget) may stop later, by at most that budget.
 *
 * A guardian with a timer of its own wakes up once per lease, only to find the lease renewed. With
 * a thousand guardians that is most of what an idle node costs. So all share one timer, the alarm.
 * The monitor moves it with each renewal, which wakes nobody. A guardian that rests waits only for
 * the alarm; once that rings, the guardian goes by its own timer. Invariant: the alarm rings by
 * `at_ms`, whenever the monitor is frozen, since it is the kernel that rings it.
 *
 * The kernel runs a timer on the CPU that has set it, and the monitor's CPU may stand still
 * (realtime.h). Therefore a few guardians, the lookouts, never rest. They ring the alarm from their
 * own CPU when expiry is near.
 *
 * SIGSTOP may hit the monitor and its guardians together. So a second timer, the waker, moves with
 * the alarm and sends SIGCONT to the monitor, which then wakes the guardians. It repeats until the
 * next renewal, since SIGSTOP may also come while services are being stopped. It does not help
 * against ptrace, the cgroup freezer or a paused machine, and a SIGSTOP that comes between the
 * sending and the delivery of its signal ends the repeats.
 *
 * The mapping survives fork(), not exec(). Any process, any thread. */
#ifndef HOLDFAST_RESOURCES_LEASE_END_H
#define HOLDFAST_RESOURCES_LEASE_END_H

#include <stdatomic.h>
#include <stdint.h>
#include <time.h>

struct lease_end {
    _Atomic uint64_t at_ms; /* clock_boot_ms(); 0: not enforced. */
    _Atomic uint64_t incarnation; /* Whose lease it is. Written before `at_ms`. */
    int alarm;              /* A timerfd that is never read: it stays readable while it rings. */
    timer_t waker;          /* Exists only in the process that has called lease_end_new(). */
};

/* Map the memory. NULL with errno if there is none. At first no deadline is enforced. */
struct lease_end *lease_end_new(void);
void lease_end_free(struct lease_end *d);
/* Move the end and the alarm. For the monitor only. */
void lease_end_set(struct lease_end *d, uint64_t at_ms);
/* Ring the alarm now. It rings until the next lease_end_set(). */
void lease_end_fire_timer(const struct lease_end *d);
bool lease_end_timer_has_fired(const struct lease_end *d);
/* Set a timerfd of CLOCK_BOOTTIME to fire by `at_ms`, perhaps earlier (clock_timer_ms()); 0:
 * never. */
void lease_timer_arm(int timer, uint64_t at_ms);

#endif
