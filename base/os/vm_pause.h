/* Finds out whether this machine was paused while its clocks stood still.
 *
 * While a hypervisor has paused a virtual machine with kvm-clock, the kernel's clocks stand still,
 * and with them its timers and clock_boot_ms(). The CPU's time stamp counter goes on counting, and
 * is not reset when the machine goes on. So the length of the pause is what the counter has counted
 * and the clock has not. A machine that was saved and restored, or migrated, gets its counter back
 * as it was: such a pause is not seen here (docs/internals/consistency.md).
 *
 * vm_pause_poll() reads a few clocks and makes no system call. Even if it is interrupted, it never
 * reports more time than the clock has missed. It does not report a pause of up to PAUSE_MS_MIN. If
 * the last call was long ago, that limit rises to PAUSE_MS_UNSEEN. A pause right after the first
 * call is reported one call late. Each thread needs a meter of its own. */
#ifndef HOLDFAST_BASE_OS_VM_PAUSE_H
#define HOLDFAST_BASE_OS_VM_PAUSE_H

#include <stdint.h>

enum { PAUSE_MS_MIN = 10, PAUSE_MS_UNSEEN = 23 };

/* One reading of the CPU's time stamp counter (TSC) and of the boot clock. */
struct pause_reading {
    uint64_t before, after; /* The TSC just before and after the boot clock was read. */
    uint64_t boot_ns;       /* The clock: clock_boot_ns(). */
};

struct pause_meter {
    struct pause_reading last;
    double ticks; /* TSC ticks per nanosecond; 0: not known yet. */
    /* Total ticks and time of the intervals in which the TSC's rate was not yet confirmed. A VM
     * pause may hide in these intervals. */
    double unproved_ticks, unproved_ns;
    bool doubted; /* The previous clock reading showed a VM pause. */
};

/* Get how many ms of VM pause clock_boot_ms() has missed since the last call; 0 the first time, and
 * on machines without a time stamp counter. */
uint64_t vm_pause_poll(struct pause_meter *m);
/* The part of vm_pause_poll() that does not read the clocks. */
uint64_t vm_pause_evaluate(struct pause_meter *m, const struct pause_reading *now);

#endif
