#include "resources/monitor/check_timer.h"

#include <criterion/criterion.h>

TestSuite(check_timer, .timeout = 60);

enum { TIMERS = 1000 };

struct story {
    uv_loop_t loop;
    struct check_timers all;
    struct check_timer timers[TIMERS];
    unsigned calls;
};

static void setup(struct story *s)
{
    *s = (struct story){.all.loop = &s->loop};
    cr_assert_eq(uv_loop_init(&s->loop), 0);
    for (unsigned i = 0; i < TIMERS; i++)
        s->timers[i] = (struct check_timer){.all = &s->all, .data = s};
}

/* The loop can be closed only if no batch is left. */
static void teardown(struct story *s)
{
    for (unsigned i = 0; i < TIMERS; i++)
        check_timer_stop(&s->timers[i]);
    uv_run(&s->loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&s->loop), 0);
}

static void count_call(void *data)
{
    ((struct story *)data)->calls++;
}

struct handles {
    unsigned count;
    uint64_t due_in_ms; /* Of the last one. */
};

static void note_handle(uv_handle_t *handle, void *data)
{
    struct handles *found = data;

    if (uv_is_closing(handle))
        return;
    found->count++;
    found->due_in_ms = uv_timer_get_due_in((uv_timer_t *)handle);
}

static struct handles find_handles(struct story *s)
{
    struct handles found = {0};

    uv_walk(&s->loop, note_handle, &found);
    return found;
}

Test(check_timer, a_thousand_intervals_within_a_second_need_few_libuv_timers)
{
    struct story s;

    setup(&s);
    for (unsigned i = 0; i < TIMERS; i++)
        check_timer_start_rounded(&s.timers[i], count_call, 5000 + i);
    cr_assert_leq(find_handles(&s).count, 5);
    teardown(&s);
    cr_assert_eq(s.calls, 0);
}

Test(check_timer, rounding_makes_no_check_late_and_none_much_earlier)
{
    struct story s;

    setup(&s);
    for (uint64_t ms = 10; ms < 70000; ms += 7) {
        check_timer_start_rounded(&s.timers[0], count_call, ms);
        const struct handles found = find_handles(&s);

        cr_assert(found.count == 1 && found.due_in_ms <= ms);
        cr_assert(20 * (ms - found.due_in_ms) < ms && ms - found.due_in_ms < 250);
        check_timer_stop(&s.timers[0]);
        uv_run(&s.loop, UV_RUN_NOWAIT);
    }
    teardown(&s);
}

static void stop_the_second_and_restart_the_third(void *data)
{
    struct story *s = data;

    cr_assert_eq(s->calls, 0);
    cr_assert_not(check_timer_is_pending(&s->timers[0]));
    cr_assert(check_timer_is_pending(&s->timers[1]));
    check_timer_stop(&s->timers[1]);
    check_timer_start(&s->timers[2], count_call, 0);
}

Test(check_timer, a_callback_may_stop_or_restart_a_timer_that_is_due_with_it)
{
    struct story s;

    setup(&s);
    check_timer_start(&s.timers[0], stop_the_second_and_restart_the_third, 0);
    check_timer_start(&s.timers[1], count_call, 0);
    check_timer_start(&s.timers[2], count_call, 0);
    uv_run(&s.loop, UV_RUN_DEFAULT);
    cr_assert_eq(s.calls, 1);
    teardown(&s);
}

Test(check_timer, a_batch_of_many_slices_fires_each_timer_once)
{
    struct story s;

    setup(&s);
    for (unsigned i = 0; i < TIMERS; i++)
        check_timer_start(&s.timers[i], count_call, 0);
    uv_run(&s.loop, UV_RUN_DEFAULT);
    cr_assert_eq(s.calls, TIMERS);
    teardown(&s);
}
