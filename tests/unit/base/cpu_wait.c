/* The evaluation gets samples that are made up, a second apart. Sampling gets real processes. */
#include "base/os/cpu_wait.h"

#include <criterion/criterion.h>
#include <grp.h>
#include <pthread.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { MS = 1000000, THREADS_MAX = 8 };

static struct cpu_wait_thread before[THREADS_MAX], now[THREADS_MAX];
static struct cpu_wait_meter made_up = {.before = {.at_ns = 1000ULL * MS, .threads = before},
                                        .now = {.at_ns = 2000ULL * MS, .threads = now}};

static struct cpu_wait_thread *new_thread(unsigned root, uint64_t run_ms, uint64_t wait_ms)
{
    struct cpu_wait_thread *t = &now[made_up.now.count++];

    *t = (struct cpu_wait_thread){.tid = (pid_t)made_up.now.count + 1,
                                  .root = root,
                                  .times = {run_ms * MS, wait_ms * MS},
                                  .is_runnable = true};
    return t;
}

/* A thread with a long past, which has run and waited for so long since the first sample. */
static void old_thread(unsigned root, uint64_t run_ms, uint64_t wait_ms, uint64_t sleeps)
{
    struct cpu_wait_thread *t = new_thread(root, 7000 + run_ms, 9000 + wait_ms);

    before[made_up.before.count] = *t;
    before[made_up.before.count++].times = (struct thread_times){7000ULL * MS, 9000ULL * MS};
    t->sleeps = sleeps;
}

Test(cpu_wait, waits_that_follow_each_other_add_up)
{
    old_thread(0, 5, 300, 1);
    old_thread(0, 5, 200, 1);
    old_thread(1, 5, 100, 1);
    cr_assert_eq(cpu_wait_ms(&made_up), 600);
}

Test(cpu_wait, a_wait_counts_before_the_kernel_has_counted_it)
{
    old_thread(0, 20, 0, 0);
    cr_assert_eq(cpu_wait_ms(&made_up), 980);
}

Test(cpu_wait, a_thread_that_spins_has_not_waited)
{
    old_thread(0, 1000, 0, 0);
    cr_assert_eq(cpu_wait_ms(&made_up), 0);
}

Test(cpu_wait, threads_that_spin_on_one_cpu_have_not_waited)
{
    for (int i = 0; i < 4; i++)
        old_thread(0, 250, 750, 0);
    cr_assert_eq(cpu_wait_ms(&made_up), 0);
}

Test(cpu_wait, a_busy_root_does_not_hide_a_starved_one)
{
    old_thread(0, 1000, 0, 0);
    old_thread(1, 10, 800, 1);
    cr_assert_eq(cpu_wait_ms(&made_up), 800);
}

Test(cpu_wait, the_present_program_of_a_script_stands_for_those_that_have_exited)
{
    old_thread(0, 4, 16, 9);
    new_thread(0, 1, 79);
    cr_assert_eq(cpu_wait_ms(&made_up), 950);
}

Test(cpu_wait, the_first_sample_excuses_nothing)
{
    new_thread(0, 1, 500);
    made_up.before.at_ns = 0;
    cr_assert_eq(cpu_wait_ms(&made_up), 0);
}

Test(cpu_wait, a_schedstat_needs_two_numbers)
{
    struct thread_times t;

    cr_assert(thread_times_parse("12 34 5\n", &t) && t.run_ns == 12 && t.wait_ns == 34);
    cr_assert(!thread_times_parse("12\n", &t) && !thread_times_parse("", &t));
}

static int ready[2];

static void *fork_and_sleep(void *unused)
{
    if (fork() == 0)
        prctl(PR_SET_PDEATHSIG, SIGKILL);
    close(ready[1]);
    pause();
    return unused;
}

Test(cpu_wait, a_sample_in_slices_finds_the_children_of_all_threads_once)
{
    struct cpu_wait_meter m = {0};
    unsigned of_child = 0, slices = 1;
    pthread_t thread;
    char byte;

    cr_assert_eq(pipe(ready), 0);
    pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        pthread_create(&thread, NULL, fork_and_sleep, NULL);
        pause();
    }
    close(ready[1]);
    cr_assert_eq(read(ready[0], &byte, 1), 0); /* Both descendants have closed the pipe. */
    cpu_wait_begin_sample(&m, (pid_t[]){getpid(), 0, child, child}, 4);
    while (!cpu_wait_continue_sample(&m, 1))
        slices++;
    for (size_t i = 0; i < m.now.count; i++)
        of_child += m.now.threads[i].root == 2;
    cr_assert_eq(of_child, 3);
    cr_assert_eq(slices, m.now.count);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    cpu_wait_release(&m);
}

static void *sleep_for_ever(void *unused)
{
    pause();
    return unused;
}

/* As for an account of a directory service. */
Test(cpu_wait, many_groups_hide_neither_the_threads_nor_the_sleeps)
{
    enum { GROUPS = 1000 };
    struct cpu_wait_meter m = {0};
    gid_t groups[GROUPS];
    pthread_t thread;

    for (unsigned i = 0; i < GROUPS; i++)
        groups[i] = 10000 + i;
    if (setgroups(GROUPS, groups) != 0)
        cr_skip_test("a change of groups needs root");
    cr_assert_eq(pthread_create(&thread, NULL, sleep_for_ever, NULL), 0);
    usleep(10000);
    cpu_wait_begin_sample(&m, (pid_t[]){getpid()}, 1);
    cr_assert(cpu_wait_continue_sample(&m, CPU_WAIT_THREADS_MAX));
    cr_expect_geq(m.now.count, 2);
    cr_expect_gt(m.now.threads[0].sleeps, 0);
    cpu_wait_release(&m);
}

Test(cpu_wait, process_1_does_not_stand_for_the_whole_machine)
{
    struct cpu_wait_meter m = {0};

    cpu_wait_begin_sample(&m, (pid_t[]){1}, 1);
    cr_assert(cpu_wait_continue_sample(&m, CPU_WAIT_THREADS_MAX));
    for (size_t i = 0; i < m.now.count; i++)
        cr_assert_eq(m.now.threads[i].pid, 1);
    cpu_wait_release(&m);
}
