/* Lets periodic work of one loop share its wakeups.
 *
 * An idle process pays far more for waking up than for the checks that it then makes. Repeating
 * timers of libuv drift apart, whereas these are due at the multiples of their period. So the first
 * call, and the one after a late call, comes in less than a period. Loop thread only. */
#ifndef HOLDFAST_NET_HOUSEKEEPING_H
#define HOLDFAST_NET_HOUSEKEEPING_H

#include <stdint.h>
#include <uv.h>

/* Get the time until the next multiple of `period_ms`. */
static inline uint64_t housekeeping_wait_ms(const uv_loop_t *loop, uint64_t period_ms)
{
    return period_ms - uv_now(loop) % period_ms;
}

/* Call `due` once, at the next multiple of `period_ms`. To repeat, `due` calls this again. */
static inline void housekeeping_schedule(uv_timer_t *timer, uv_timer_cb due, uint64_t period_ms)
{
    uv_timer_start(timer, due, housekeeping_wait_ms(timer->loop, period_ms), 0);
}

#endif
