/* The node's right to run resources, enforced in the monitor that runs them.
 *
 * The daemon sets the deadline, in clock_boot_ms(), each time the lease is renewed. If the deadline
 * passes before a later one is set, `expired` is called once. The lease then stays expired until
 * lease_set() sets a deadline in the future.
 *
 * Lease expiry is noticed by a timer and by lease_check(). The timer uses CLOCK_BOOTTIME,
 * so it fires at once when a suspended machine wakes up. Since that clock may be slewed, the timer
 * is set early on purpose, and then again for the time left (clock_timer_ms()). Call lease_check()
 * before acting on any message: after a freeze, old orders and renewals wait in the sockets, and
 * the lease may have expired meanwhile. A renewal that is read only after the previous deadline has
 * passed does not undo the expiry.
 *
 * While this process is frozen or gets no CPU, guardians enforce the same deadline (lease_end.h).
 *
 * When a virtual machine is paused, its clocks stand still, but the other nodes go on counting.
 * Therefore a lease has a clock of its own, lease_now_ms(): clock_boot_ms() plus the time that
 * clock has missed (base/os/vm_pause.h). The monitor checks for pauses every LOOK_MS while services
 * run, every LOOK_MS_IDLE while none does, and in each lease_check(). All times relative to lease
 * expiry are counted on this clock. Invariant, on the lease's clock: lease expiry <= time of the
 * renewal's request + length of the lease. A renewal may be asked for before a pause and delivered
 * after it, so the daemon also reports when it asked.
 *
 * The deadline that the daemon sets leaves `guard_ms` to stop one service. Stopping many takes
 * longer, since the kernel lets them exit one after the other. So the monitor begins ALLOWANCE_US
 * earlier for each running service (lease_set_running()), but at most half of lease_length_ms()
 * earlier. `make bench-ending` measures the time to stop services.
 *
 * Invariant: lease_end_ms() is never later than the deadline that the daemon set. Loop thread
 * only. */
#ifndef HOLDFAST_RESOURCES_LEASE_H
#define HOLDFAST_RESOURCES_LEASE_H

#include <stdint.h>
#include <uv.h>

struct lease_end;
struct lease;

enum {
    ALLOWANCE_US = 400,  /* Time to stop one more service. */
    LOOK_MS = 20,        /* How soon a pause is noticed while services run. */
    LOOK_MS_IDLE = 1000, /* How soon it is noticed while no service runs: it is harmless then. */
};

/* `expired` is called once when the lease expires. `late` is called at the time set with
 * lease_remind(). */
[[nodiscard]] uint32_t lease_open(uv_loop_t *loop, void (*expired)(void *data),
                                  void (*late)(void *data), void *data, struct lease **ret);
void lease_close(struct lease *l); /* Freed once the loop has run. */

/* Let `incarnation` hold the lease until `deadline_ms`; 0: the lease is not enforced. The renewal
 * was asked for at `asked_ms`. Both times are of clock_boot_ms(). A deadline earlier than the last
 * one of the same incarnation changes nothing. */
void lease_set(struct lease *l, uint64_t incarnation, uint64_t asked_ms, uint64_t deadline_ms);
/* Return whether resources may run. If the deadline has passed, expired() has been called when
 * this returns. */
bool lease_check(struct lease *l);
/* Return whether the last check has found the lease expired. */
bool lease_is_over(const struct lease *l);
/* Set the number of running services. */
void lease_set_running(struct lease *l, unsigned running);
/* Time on the lease's clock. */
uint64_t lease_now_ms(const struct lease *l);
/* Get the time, on the lease's clock, at which the monitor begins to stop the services. If the
 * lease has expired, this time is in the past. 0: the lease is not enforced. */
uint64_t lease_end_ms(const struct lease *l);
/* Get how far the lease's clock is ahead of clock_boot_ms(). */
uint64_t lease_missed_ms(const struct lease *l);
/* Get the length of the lease as the monitor sees it: the longest time from the arrival of a
 * renewal to its deadline, in this incarnation. 0: no renewal yet. */
uint64_t lease_length_ms(const struct lease *l);
/* Call late() once when lease_now_ms() has reached `at_ms`, also after a suspension or a pause; 0:
 * do not call it. */
void lease_remind(struct lease *l, uint64_t at_ms);
/* Get the memory in which guardians read the end of the lease. Borrowed until the loop has run
 * after lease_close(). */
const struct lease_end *lease_deadline(const struct lease *l);
uint64_t lease_incarnation(const struct lease *l); /* Last one set; 0: none yet. */

#endif
