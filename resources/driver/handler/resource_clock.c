#include "resources/driver/handler/resource_clock.h"

#include <sys/param.h>

#include "base/clock.h"

/* A slice takes some tenths of a millisecond, at real-time priority. */
enum { SLICE_THREADS = 8, TURN_MS = 2 };
/* On a slow machine, the slices must leave the CPU to the services. So a slice that takes longer
 * than a turn is followed by a pause of this many times its length. */
constexpr uint64_t PAUSE_FACTOR = 9;

static void on_wake(uv_timer_t *handle);

void resource_clock_init(struct resource_clock *c, uv_loop_t *loop, struct sampling_turns *turns,
                         const struct resource_clock_events *events, void *data)
{
    *c = (struct resource_clock){.events = events, .turns = turns};
    uv_timer_init(loop, &c->handle);
    c->handle.data = data;
}

uint64_t resource_clock_now_ms(struct resource_clock *c)
{
    return limit_clock_read(&c->time, clock_boot_ms());
}

static struct resource_timer *earliest_timer(const struct resource_clock *c)
{
    struct resource_timer *earliest = c->timers;

    for (struct resource_timer *t = c->timers; t != NULL; t = t->next)
        if (t->due_ms < earliest->due_ms)
            earliest = t;
    return earliest;
}

static uint64_t ms_until(uint64_t at_ms, uint64_t now_ms)
{
    return at_ms > now_ms ? at_ms - now_ms : 0;
}

/* `now_ms` is a reading of this clock. */
static void plan_wake(struct resource_clock *c, uint64_t now_ms)
{
    uint64_t at_ms = c->turn_ms != 0 ? MIN(c->turn_ms, c->step_ms) : c->step_ms;
    uint64_t left_ms = ms_until(earliest_timer(c)->due_ms, now_ms);

    uv_timer_start(&c->handle, on_wake, MIN(left_ms, ms_until(at_ms, uv_now(c->handle.loop))), 0);
}

static void expect_step(struct resource_clock *c, uint64_t wait_ms)
{
    c->step_ms = uv_now(c->handle.loop) + wait_ms;
    limit_clock_expect(&c->time, clock_boot_ms(), wait_ms);
    c->events->changed(c->handle.data);
}

static void report_stretch(struct resource_clock *c, bool is_stretched)
{
    c->is_stretched = is_stretched;
    c->noticed_ms = c->time.offset.excused_ms;
    c->events->stretched(is_stretched, c->handle.data);
}

static void on_stretch_over(uv_timer_t *handle)
{
    report_stretch((struct resource_clock *)handle, false);
}

static void rest(struct resource_clock *c)
{
    if (c->is_stretched)
        uv_timer_start(&c->handle, on_stretch_over, 0, 0);
    else
        uv_timer_stop(&c->handle);
    expect_step(c, 0);
    cpu_wait_release(&c->meter);
    c->turn_ms = 0;
    c->is_sampling = false;
    c->noticed_ms = c->time.offset.excused_ms;
}

/* ------------------------------------------------------------------ sampling */

static void queue_for_turn(struct resource_clock *c)
{
    c->turn_ms = MAX(uv_now(c->handle.loop), c->turns->next_free_ms);
    c->turns->next_free_ms = c->turn_ms + TURN_MS;
}

static void end_turn(struct resource_clock *c, uint64_t slice_ms)
{
    uint64_t pause_ms = MIN(PAUSE_FACTOR * slice_ms, LIMIT_CLOCK_STEP_MS);

    c->turns->last_ms = uv_now(c->handle.loop) + (slice_ms > TURN_MS ? slice_ms + pause_ms : 0);
    c->turns->next_free_ms = MAX(c->turns->next_free_ms, c->turns->last_ms + TURN_MS);
}

static void take_turn(struct resource_clock *c)
{
    pid_t roots[CPU_WAIT_ROOTS_MAX];

    /* After a stall, the turns of many clocks are due in the same iteration of the loop. */
    if (uv_now(c->handle.loop) <= c->turns->last_ms) {
        queue_for_turn(c);
        return;
    }
    uint64_t began_ms = clock_boot_ms();

    if (!c->is_sampling)
        cpu_wait_begin_sample(&c->meter, roots, c->events->roots(roots, c->handle.data));
    c->is_sampling = !cpu_wait_continue_sample(&c->meter, SLICE_THREADS);
    end_turn(c, clock_boot_ms() - began_ms);
    if (c->is_sampling) {
        queue_for_turn(c);
        return;
    }
    c->turn_ms = 0;
    limit_clock_excuse(&c->time, clock_boot_ms(), cpu_wait_ms(&c->meter));
    c->events->changed(c->handle.data);
}

static void on_wake(uv_timer_t *handle)
{
    struct resource_clock *c = (struct resource_clock *)handle;

    if (uv_now(handle->loop) >= c->step_ms) {
        expect_step(c, LIMIT_CLOCK_STEP_MS);
        if (c->turn_ms == 0)
            queue_for_turn(c);
    }
    if (c->turn_ms != 0 && uv_now(handle->loop) >= c->turn_ms)
        take_turn(c);
    if (c->time.offset.excused_ms >= c->noticed_ms + RESOURCE_CLOCK_NOTICE_MS)
        report_stretch(c, true);
    if (c->timers == NULL) /* The report has stopped them. */
        return;
    struct resource_timer *t = earliest_timer(c);
    uint64_t now_ms = resource_clock_now_ms(c);
    if (t->due_ms > now_ms) {
        plan_wake(c, now_ms);
        return;
    }
    resource_timer_stop(t);
    if (t->due != NULL)
        t->due(t->data); /* Last, since it may close the clock. */
}

/* -------------------------------------------------------------------- timers */

void resource_timer_start(struct resource_timer *t, struct resource_clock *c, uint64_t ms,
                          void (*due)(void *data), void *data)
{
    uv_update_time(c->handle.loop); /* The loop's time may be old after a long callback. */
    if (c->timers == NULL)
        expect_step(c, LIMIT_CLOCK_STEP_MS);
    if (t->clock == NULL) {
        t->next = c->timers;
        c->timers = t;
    }
    uint64_t now_ms = resource_clock_now_ms(c);
    t->clock = c;
    t->due_ms = now_ms + ms;
    t->due = due;
    t->data = data;
    plan_wake(c, now_ms);
}

void resource_timer_stop(struct resource_timer *t)
{
    struct resource_clock *c = t->clock;

    if (c == NULL)
        return;
    struct resource_timer **link = &c->timers;
    while (*link != t)
        link = &(*link)->next;
    *link = t->next;
    t->clock = NULL;
    if (c->timers == NULL)
        rest(c);
    else
        plan_wake(c, resource_clock_now_ms(c));
}
