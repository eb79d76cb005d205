#include "node/calls/server/work_queue.h"

#include <criterion/criterion.h>

enum { WORKS = 10 };

static uv_sem_t release;
static unsigned ended;
static bool other_ended;

static void wait_for_release(uv_work_t *work)
{
    (void)work;
    uv_sem_wait(&release);
}

static void on_ended(uv_work_t *work, int status)
{
    (void)work;
    cr_assert_eq(status, 0);
    ended++;
}

static void do_nothing(uv_work_t *work)
{
    (void)work;
}

static void on_other_ended(uv_work_t *work, int status)
{
    (void)work;
    (void)status;
    other_ended = true;
}

/* The pool has four threads here. Without the queue, the other work would never run. */
Test(work_queue, calls_that_hang_leave_threads_for_other_work, .timeout = 60)
{
    struct work_queue q = {0};
    uv_work_t works[WORKS], other;
    uv_loop_t loop;

    uv_loop_init(&loop);
    uv_sem_init(&release, 0);
    for (int i = 0; i < WORKS; i++)
        work_queue_add(&q, &loop, NULL, &works[i], wait_for_release, on_ended);
    uv_queue_work(&loop, &other, do_nothing, on_other_ended);
    while (!other_ended)
        uv_run(&loop, UV_RUN_ONCE);
    for (int i = 0; i < WORKS; i++)
        uv_sem_post(&release);
    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert_eq(ended, WORKS);
    cr_assert_eq(uv_loop_close(&loop), 0);
}
