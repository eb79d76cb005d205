/* The clock for time limits that are meant to find a hang. It runs like clock_boot_ms(), but leaves
 * out (*excuses*) two kinds of time:
 *
 * - the time in which the watched processes have waited for a CPU (cpu_wait.h);
 * - the time by which the watcher itself was late, because the machine was stalled or frozen.
 *
 * A process that sleeps, blocks or spins is excused nothing. *Invariant:* of each interval, at
 * least 1 / LIMIT_CLOCK_STRETCH_MAX counts, up to rounding. So every limit expires, at the latest
 * after that many times its length. The first step of a limit is never excused for a wait, so a
 * limit of less than two steps is hardly extended.
 *
 * Never use this clock for a lease, for a budget that follows from one, or for anything else that
 * another node relies on. Those count real time: base/clock.h.
 *
 * For one limit on one child, struct time_limit at the end is all that a caller needs. Each thread
 * needs a clock of its own. */
#ifndef HOLDFAST_BASE_OS_LIMIT_CLOCK_H
#define HOLDFAST_BASE_OS_LIMIT_CLOCK_H

#include "base/os/cpu_wait.h"

enum {
    LIMIT_CLOCK_STRETCH_MAX = 10,
    LIMIT_CLOCK_STEP_MS = 250, /* The usual time between two samples. */
};

/* All that another process needs to read the clock. */
struct limit_clock_offset {
    uint64_t excused_ms;
    uint64_t due_ms; /* From this time of clock_boot_ms() on the watcher is late; 0: never. */
};

/* Get the time that is excused at `boot_ms`. The clock shows `boot_ms` less this, or its last
 * reading if that is more: a wait is excused only after it has been sampled. */
uint64_t limit_clock_excused_ms(const struct limit_clock_offset *offset, uint64_t boot_ms);

/* A zeroed struct is a valid clock. The functions are pure: `boot_ms` is clock_boot_ms(). */
struct limit_clock {
    struct limit_clock_offset offset;
    uint64_t read_ms;                        /* The last reading. */
    uint64_t sampled_ms, sampled_excused_ms; /* The boot time and the excuse at the last sample. */
};

/* Read the clock. It never goes back. */
uint64_t limit_clock_read(struct limit_clock *c, uint64_t boot_ms);
/* Promise to call this again within `wait_ms`; a later call has found a stall. 0: no promise. */
void limit_clock_expect(struct limit_clock *c, uint64_t boot_ms, uint64_t wait_ms);
/* Excuse the result of cpu_wait_ms(). Call this after every sample, also after the first. */
void limit_clock_excuse(struct limit_clock *c, uint64_t boot_ms, uint64_t waited_ms);

/* One limit for one process and its descendants, for blocking code and for event loops:
 *
 *     time_limit_start(&limit, 5000);
 *     while (!has_exited(child) && (wait_ms = time_limit_poll(&limit, child)) > 0)
 *         poll(fds, count, (int)wait_ms);
 *     time_limit_release(&limit);
 *
 * A child that exits within the first step costs no system call. */
struct time_limit {
    struct limit_clock clock;
    struct cpu_wait_meter meter;
    uint64_t end_ms;    /* By `clock`. */
    uint64_t sample_ms; /* When the next sample is due, by clock_boot_ms(). */
};

void time_limit_start(struct time_limit *l, uint64_t limit_ms);
/* Take a sample of `pid` if one is due. Returns 0 if the limit has expired. Otherwise call it again
 * within the returned time, which is at most LIMIT_CLOCK_STEP_MS; earlier calls are cheap. */
uint32_t time_limit_poll(struct time_limit *l, pid_t pid);
/* Get how much of the limit is left, without a sample. */
uint64_t time_limit_left_ms(struct time_limit *l);
void time_limit_release(struct time_limit *l);

#endif
