#include "node/host/loop_priority.h"

#include <criterion/criterion.h>
#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <uv.h>

#include "base/clock.h"

static void *own_priority(void *ret)
{
    *(int *)ret = getpriority(PRIO_PROCESS, 0);
    return NULL;
}

Test(loop_priority, is_not_inherited)
{
    int before = getpriority(PRIO_PROCESS, 0), inherited;
    pthread_t thread;

    loop_priority_raise();
    cr_assert_eq(pthread_create(&thread, NULL, own_priority, &inherited), 0);
    pthread_join(thread, NULL);
    if (getpriority(PRIO_PROCESS, 0) == before)
        cr_skip_test("it is not permitted here");
    cr_expect_eq(getpriority(PRIO_PROCESS, 0), -20);
    cr_expect_geq(inherited, 0);
}

static void no_work(uv_work_t *work)
{
    (void)work;
}

/* Real-time priority makes certain what a low nice value makes likely: the loop preempts the worker
 * that wakes it, and gets the CPU back at once if it only yields. */
Test(loop_priority, the_loop_does_not_spin_for_a_worker_that_it_has_preempted)
{
    const struct sched_param lowest = {.sched_priority = 1};
    uv_loop_t loop;
    uv_work_t work;
    cpu_set_t one;

    CPU_ZERO(&one);
    CPU_SET((unsigned)sched_getcpu(), &one);
    cr_assert_eq(sched_setaffinity(0, sizeof one, &one), 0);
    if (sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &lowest) != 0)
        cr_skip_test("it is not permitted here");
    uv_loop_init(&loop);
    uint64_t before_ms = clock_cpu_ms();
    uv_queue_work(&loop, &work, no_work, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    cr_expect_lt(clock_cpu_ms() - before_ms, 300);
    uv_loop_close(&loop);
}
