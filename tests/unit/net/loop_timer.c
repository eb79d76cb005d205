#include "net/loop_timer.h"

#include <criterion/criterion.h>

TestSuite(timer, .timeout = 60);

struct pair {
    uv_loop_t loop;
    struct loop_timer first, second;
    bool first_was_pending, second_was_pending;
    unsigned seconds; /* Calls of on_second(). */
};

static void on_first(void *data)
{
    struct pair *p = data;

    p->first_was_pending = loop_timer_is_pending(&p->first);
    p->second_was_pending = loop_timer_is_pending(&p->second);
}

static void on_second(void *data)
{
    ((struct pair *)data)->seconds++;
}

static void setup(struct pair *p)
{
    *p = (struct pair){0};
    cr_assert_eq(uv_loop_init(&p->loop), 0);
    loop_timer_init(&p->first, &p->loop, p);
    loop_timer_init(&p->second, &p->loop, p);
}

static void teardown(struct pair *p)
{
    uv_close((uv_handle_t *)&p->first.handle, NULL);
    uv_close((uv_handle_t *)&p->second.handle, NULL);
    cr_assert_not(loop_timer_is_pending(&p->second));
    uv_run(&p->loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&p->loop), 0);
}

Test(loop_timer, is_pending_while_another_that_is_due_in_the_same_turn_is_called)
{
    struct pair p;

    setup(&p);
    loop_timer_start(&p.first, on_first, 0, 0);
    loop_timer_start(&p.second, on_second, 0, 0);
    uv_run(&p.loop, UV_RUN_DEFAULT);
    cr_assert(p.second_was_pending);
    cr_assert_not(p.first_was_pending, "not in its own callback");
    cr_assert_eq(p.seconds, 1);
    cr_assert_not(loop_timer_is_pending(&p.second));
    teardown(&p);
}

Test(loop_timer, that_repeats_is_pending_until_it_is_stopped_or_closed)
{
    struct pair p;

    setup(&p);
    loop_timer_start(&p.second, on_second, 0, 1);
    while (p.seconds < 2)
        uv_run(&p.loop, UV_RUN_ONCE);
    cr_assert(loop_timer_is_pending(&p.second));
    loop_timer_stop(&p.second);
    cr_assert_not(loop_timer_is_pending(&p.second));
    loop_timer_start(&p.second, on_second, 0, 1);
    teardown(&p);
}
