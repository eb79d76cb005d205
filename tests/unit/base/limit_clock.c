/* The clock gets times that are made up. A time limit gets real children; a slow machine can only
 * make it last longer, so only its least length is asserted. */
#include "base/os/limit_clock.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"

enum { STEP = LIMIT_CLOCK_STEP_MS };

static struct limit_clock watch;
static uint64_t boot_ms = 1000000;

/* Ask to be woken after a step, be woken after `ms`, and find a wait. Returns the counted time. */
static uint64_t step(uint64_t ms, uint64_t waited_ms)
{
    uint64_t before_ms = limit_clock_read(&watch, boot_ms);

    limit_clock_expect(&watch, boot_ms, STEP);
    boot_ms += ms;
    limit_clock_excuse(&watch, boot_ms, waited_ms);
    return limit_clock_read(&watch, boot_ms) - before_ms;
}

Test(limit_clock, counts_all_time_but_the_wait)
{
    cr_assert_eq(step(STEP, 0), STEP);
    cr_assert_eq(step(STEP + 10, 0), STEP + 10);
    cr_assert_eq(step(STEP, 100), STEP - 100);
}

Test(limit_clock, counts_a_tenth_however_long_the_waits_are)
{
    step(STEP, 0);
    for (int i = 0; i < 10; i++)
        cr_assert_eq(step(STEP, 5000), STEP / LIMIT_CLOCK_STRETCH_MAX);
}

Test(limit_clock, excuses_a_stall_before_the_watcher_has_run_again)
{
    limit_clock_expect(&watch, boot_ms, STEP);
    cr_assert_eq(limit_clock_read(&watch, boot_ms + 10300) - boot_ms, 300 + 1000);
}

Test(limit_clock, excuses_a_stall_only_once)
{
    step(STEP, 0);
    cr_assert_eq(step(10000, 10000), 1000);
    cr_assert_eq(step(STEP, 0), STEP);
}

Test(limit_clock, a_watcher_that_rests_is_not_late)
{
    limit_clock_expect(&watch, boot_ms, STEP);
    limit_clock_expect(&watch, boot_ms + 10, 0);
    cr_assert_eq(limit_clock_read(&watch, boot_ms + 60000), boot_ms + 60000);
}

Test(limit_clock, never_goes_back)
{
    step(STEP, 0);
    uint64_t read_ms = limit_clock_read(&watch, boot_ms + STEP);
    limit_clock_excuse(&watch, boot_ms + STEP, STEP);
    cr_assert_eq(limit_clock_read(&watch, boot_ms + STEP + 1), read_ms);
}

static pid_t spin_on(int cpu, int policy)
{
    cpu_set_t cpus;
    pid_t child = fork();

    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        alarm(30);
        for (;;)
            continue;
    }
    CPU_ZERO(&cpus);
    CPU_SET((size_t)cpu, &cpus);
    cr_assert_eq(sched_setaffinity(child, sizeof cpus, &cpus), 0);
    cr_assert_eq(sched_setscheduler(child, policy, &(struct sched_param){0}), 0);
    return child;
}

static void kill_and_reap(pid_t child)
{
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}

/* Get the real time after which a limit on `child` expires, or a little more than `enough_ms`. */
static uint64_t length_of_limit(pid_t child, uint64_t limit_ms, uint64_t enough_ms)
{
    uint64_t began_ms = clock_boot_ms();
    struct time_limit limit;
    uint32_t wait_ms;

    time_limit_start(&limit, limit_ms);
    while ((wait_ms = time_limit_poll(&limit, child)) > 0 && clock_boot_ms() < began_ms + enough_ms)
        poll(NULL, 0, (int)wait_ms);
    time_limit_release(&limit);
    return clock_boot_ms() - began_ms;
}

Test(time_limit, outlasts_the_wait_for_a_cpu)
{
    int cpu = sched_getcpu();
    pid_t rival = spin_on(cpu, SCHED_OTHER), starved = spin_on(cpu, SCHED_IDLE);

    cr_expect_geq(length_of_limit(starved, 800, 1200), 1200);
    kill_and_reap(rival);
    kill_and_reap(starved);
}

Test(time_limit, expires_for_a_child_that_spins)
{
    pid_t child = spin_on(sched_getcpu(), SCHED_OTHER);
    uint64_t length_ms = length_of_limit(child, 600, 20000);

    cr_expect(length_ms >= 600 && length_ms < 20000);
    kill_and_reap(child);
}
