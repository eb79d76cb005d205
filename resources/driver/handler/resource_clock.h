/* The clock for the time limits of one resource: a limit clock (base/os/limit_clock.h) that watches
 * the resource's processes, with timers on the monitor's loop. The resource's driver reads the same
 * clock (driver_clock_ms()), so the two agree on when a step has taken too long.
 *
 * The clock looks at the processes only while one of its timers runs, and only from the second step
 * on: a resource at rest and a quick check cost no sample. Otherwise it runs in real time.
 *
 * *Invariant:* no lease ends later for this clock. Leases and budgets do not read it, and all
 * clocks of a monitor together read a few threads at a time, and at most once in a millisecond.
 * Loop thread only. */
#ifndef HOLDFAST_RESOURCES_DRIVER_HANDLER_RESOURCE_CLOCK_H
#define HOLDFAST_RESOURCES_DRIVER_HANDLER_RESOURCE_CLOCK_H

#include <uv.h>

#include "base/os/limit_clock.h"

/* The turns in which the clocks of one monitor sample, by the loop's time. Zero it. */
struct sampling_turns {
    uint64_t last_ms; /* When the last turn ends. */
    uint64_t next_free_ms;
};

/* Only stretched() may start or stop a timer. */
struct resource_clock_events {
    /* Fill in the processes to watch, and return their number. */
    size_t (*roots)(pid_t ret[CPU_WAIT_ROOTS_MAX], void *data);
    /* The clock's `time.offset` has changed. */
    void (*changed)(void *data);
    /* Comes with true after each RESOURCE_CLOCK_NOTICE_MS that are excused while timers run, and
     * then with false when none runs any more. Both come from the loop. */
    void (*stretched)(bool is_stretched, void *data);
};

enum { RESOURCE_CLOCK_NOTICE_MS = 5000 };

/* A zeroed struct is a timer that does not run. Stop it before its memory is freed. */
struct resource_timer {
    struct resource_clock *clock; /* NULL: the timer does not run. */
    struct resource_timer *next;
    uint64_t due_ms;
    void (*due)(void *data);
    void *data;
};

struct resource_clock {
    uv_timer_t handle; /* Must be first. Its `data` is that of resource_clock_init(). */
    const struct resource_clock_events *events;
    struct sampling_turns *turns;
    struct resource_timer *timers; /* Those that run, in no order. */
    struct limit_clock time;
    struct cpu_wait_meter meter;
    uint64_t step_ms;    /* When the next step is due, by the loop's time. */
    uint64_t turn_ms;    /* When the next slice is due, likewise; 0: no sample is wanted. */
    bool is_stretched;   /* As last reported. */
    bool is_sampling;    /* A sample has begun. */
    uint64_t noticed_ms; /* The excused time at the last rest, or at the last stretched(). */
};

/* `turns` and `events` are borrowed. To close the clock, stop its timers, and uv_close() `handle`.
 */
void resource_clock_init(struct resource_clock *c, uv_loop_t *loop, struct sampling_turns *turns,
                         const struct resource_clock_events *events, void *data);
uint64_t resource_clock_now_ms(struct resource_clock *c);

/* Call `due` from the loop when `ms` have passed on the clock. A timer that runs starts again.
 * Without `due`, the timer only keeps the clock sampling. */
void resource_timer_start(struct resource_timer *t, struct resource_clock *c, uint64_t ms,
                          void (*due)(void *data), void *data);
void resource_timer_stop(struct resource_timer *t);

#endif
