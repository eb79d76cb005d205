/* Timers for the periodic checks of resources, of which a monitor may have 130,000.
 *
 * libuv keeps its timers in one heap. With that many in it, each start or stop of any timer misses
 * the CPU's caches a dozen times. So the timers that are due in the same millisecond share one
 * libuv timer, and long intervals are rounded to make that the usual case. Loop thread only. */
#ifndef HOLDFAST_RESOURCES_MONITOR_CHECK_TIMER_H
#define HOLDFAST_RESOURCES_MONITOR_CHECK_TIMER_H

#include <stdint.h>
#include <uv.h>

/* What the timers of one loop share. Set `loop` and zero the rest. It holds nothing while no timer
 * is pending, so it needs no release. */
struct check_timers {
    uv_loop_t *loop;
    struct check_batch *batches; /* Hash table, keyed by the time at which they are due. */
};

/* A one-shot timer. Set `all` and `data`, and zero the rest. Stop it before it is freed. */
struct check_timer {
    struct check_timers *all;
    void *data;
    void (*due)(void *data);
    struct check_batch *batch; /* NULL: the timer is not pending. */
    struct check_timer *prev, *next;
};

/* Call `due` after `ms`, instead of anything that `t` was started for. Timers that are due together
 * fire in the order of their starts. */
void check_timer_start(struct check_timer *t, void (*due)(void *data), uint64_t ms);
/* Like check_timer_start(), but `due` may be called early, by less than a twentieth of `ms` and
 * less than 250 ms. It is never late for that, so no failure is found later. */
void check_timer_start_rounded(struct check_timer *t, void (*due)(void *data), uint64_t ms);
void check_timer_stop(struct check_timer *t);

/* Return whether the timer will still fire. False inside its callback. */
static inline bool check_timer_is_pending(const struct check_timer *t)
{
    return t->batch != NULL;
}

#endif
