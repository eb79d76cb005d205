/* A libuv timer that knows whether it is still going to fire.
 *
 * Use it wherever code asks that. uv_is_active() cannot answer: since 1.48, libuv stops all timers
 * that are due before it calls the first of them. A callback that starts another timer "unless it
 * is active" would then postpone a timer that is due, and might do so every time.
 *
 * Close it with uv_close() on `handle`, whose `data` is that of loop_timer_init(). Loop thread
 * only. */
#ifndef HOLDFAST_NET_LOOP_TIMER_H
#define HOLDFAST_NET_LOOP_TIMER_H

#include <stdint.h>
#include <uv.h>

struct loop_timer {
    uv_timer_t handle; /* Must be first: the libuv handle is cast to the loop_timer. */
    void (*due)(void *data);
    bool pending, repeats;
};

static inline void loop_timer_init(struct loop_timer *t, uv_loop_t *loop, void *data)
{
    *t = (struct loop_timer){0};
    uv_timer_init(loop, &t->handle);
    t->handle.data = data;
}

static inline void loop_timer_on_due(uv_timer_t *handle)
{
    struct loop_timer *t = (struct loop_timer *)handle;

    t->pending = t->repeats;
    t->due(handle->data);
}

/* Call `due` after `ms`, and then every `repeat_ms` unless that is 0, as uv_timer_start() does. */
static inline void loop_timer_start(struct loop_timer *t, void (*due)(void *data), uint64_t ms,
                                    uint64_t repeat_ms)
{
    t->due = due;
    t->repeats = repeat_ms != 0;
    t->pending = uv_timer_start(&t->handle, loop_timer_on_due, ms, repeat_ms) == 0;
}

static inline void loop_timer_stop(struct loop_timer *t)
{
    t->pending = false;
    uv_timer_stop(&t->handle);
}

/* Return whether the timer will still fire. False inside the callback of a one-shot timer. */
static inline bool loop_timer_is_pending(const struct loop_timer *t)
{
    return t->pending && !uv_is_closing((const uv_handle_t *)&t->handle);
}

#endif
