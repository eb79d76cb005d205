#include "node/host/loop_latency.h"

#include <criterion/criterion.h>
#include <time.h>

enum { LONG_MS = 60 };

struct stage {
    uv_loop_t loop;
    struct loop_latency gap;
    uv_timer_t timer;
};

static uint64_t work_ms(void)
{
    struct timespec t;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

static void nothing(uv_timer_t *timer)
{
    (void)timer;
}

static void do_work(uv_timer_t *timer)
{
    struct stage *s = timer->data;
    uint64_t end_ms = work_ms() + LONG_MS;

    loop_latency_begin_task(&s->gap, "little");
    loop_latency_begin_task(&s->gap, "much");
    while (work_ms() < end_ms)
        ;
}

static void stand_still(uv_timer_t *timer)
{
    (void)timer;
    nanosleep(&(struct timespec){.tv_nsec = LONG_MS * 1000000L}, NULL);
}

/* What the loop says of itself after `work` was done once, in `delay_ms`. */
static struct gap gap_after(uv_timer_cb work, unsigned delay_ms)
{
    struct stage s;
    struct gap gap;

    uv_loop_init(&s.loop);
    loop_latency_open(&s.gap, &s.loop);
    uv_timer_init(&s.loop, &s.timer);
    s.timer.data = &s;
    uv_timer_start(&s.timer, nothing, 1, 0); /* The first turn does not count. */
    uv_run(&s.loop, UV_RUN_DEFAULT);
    uv_timer_start(&s.timer, work, delay_ms, 0);
    uv_run(&s.loop, UV_RUN_DEFAULT);
    uv_timer_start(&s.timer, nothing, 1, 0); /* A stretch ends where the loop polls again. */
    uv_run(&s.loop, UV_RUN_DEFAULT);
    gap = loop_latency_get_maximum(&s.gap);
    cr_expect_eq(gap.ns, loop_latency_get_recent_maximum(&s.gap).ns);
    loop_latency_close(&s.gap);
    uv_close((uv_handle_t *)&s.timer, NULL);
    uv_run(&s.loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&s.loop), 0);
    return gap;
}

Test(loop_latency, work_is_told_with_what_it_was)
{
    struct gap gap = gap_after(do_work, 1);

    cr_expect_geq(gap.ns, gap.cpu_ns);
    cr_expect_geq(gap.cpu_ns, (LONG_MS - 1) * 1000000ULL);
    cr_expect_leq(gap.queued_ns, gap.ns - gap.cpu_ns);
    cr_expect_str_eq(gap.work, "much");
}

Test(loop_latency, standing_still_is_no_work)
{
    struct gap gap = gap_after(stand_still, 1);

    cr_expect_geq(gap.ns, LONG_MS * 1000000ULL);
    cr_expect_lt(gap.cpu_ns, LONG_MS * 1000000ULL / 2);
    cr_expect_null(gap.work);
}

Test(loop_latency, waiting_for_something_to_do_is_none)
{
    struct gap gap = gap_after(nothing, 10 * LONG_MS);

    cr_expect_lt(gap.ns, 10ULL * LONG_MS * 1000000);
}
