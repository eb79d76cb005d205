/* Programs that a driver runs. The test's process is the driver. */
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/spawn.h"
#include "resources/driver/driver.h"
#include "resources/driver/program.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/guardian/guardian.h"
#include "tests/unit/resources/world.h"

/* A node in virtual time, on which the resource's clock counts a tenth of the real time. */
static struct {
    uint64_t limit_ms; /* 0: the test runs in real time. */
    uint64_t real_ms;
    uint64_t announced_ms, announced_end_ms; /* The last progress, by the resource's clock. */
} starved;

static uint64_t real_clock_ms(void)
{
    return starved.limit_ms != 0 ? starved.real_ms : clock_boot_ms();
}

static uint64_t counted_clock_ms(void)
{
    return starved.limit_ms != 0 ? starved.real_ms / LIMIT_CLOCK_STRETCH_MAX : driver_clock_ms();
}

static void note_progress(uint32_t wait_ms)
{
    starved.announced_ms = counted_clock_ms();
    starved.announced_end_ms = starved.announced_ms + wait_ms;
}

static bool wait_for_child(struct spawn *s, uint32_t wait_ms)
{
    starved.real_ms += wait_ms;
    return starved.limit_ms != 0 ? counted_clock_ms() >= starved.limit_ms : spawn_wait(s, wait_ms);
}

#define clock_boot_ms() real_clock_ms()
#define driver_clock_ms() counted_clock_ms()
#define driver_progress(wait_ms, ...) note_progress(wait_ms)
#define spawn_wait(s, wait_ms) wait_for_child(s, wait_ms)
#include "resources/driver/program.c" /* NOLINT(bugprone-suspicious-include) */

static struct arena arena;

static void log_to_a_file(void)
{
    char path[] = "/tmp/holdfast-program-XXXXXX";
    int fd = mkostemp(path, O_APPEND);

    unlink(path);
    dup2(fd, STDOUT_FILENO);
    dup2(fd, STDERR_FILENO);
}

static void release(void)
{
    arena_release(&arena);
}

TestSuite(program, .init = log_to_a_file, .fini = release, .timeout = 120);

static const char *run(const char *line, uint32_t limit_ms, struct program_result *ret)
{
    program_run(&(struct program){.argv = (const char *const[]){"sh", "-c", line, NULL},
                                  .environment = (const char *const[]){"WORD=given", NULL},
                                  .limit_ms = limit_ms},
                ret);
    return program_describe_result(ret, &arena);
}

Test(program, tells_its_status_and_only_its_own_last_lines)
{
    struct program_result r;

    cr_expect_str_eq(run("echo why: first; echo why: $WORD; echo last; echo; exit 3", 60000, &r),
                     "exited with status 3");
    cr_expect_str_eq(program_last_line(&r, "why: ", &arena), "given");
    cr_expect_str_eq(program_last_line(&r, "", &arena), "last");
    cr_expect_str_eq(run("kill -9 $$", 60000, &r), "was killed by signal 9");
    cr_expect_eq(r.status, -1);
    cr_expect_str_eq(r.tail, "");
}

Test(program, keeps_the_end_of_much_output)
{
    struct program_result r;

    run("seq 10000", 60000, &r);
    cr_expect_eq(strlen(r.tail), PROGRAM_TAIL_BYTES - 1);
    cr_expect_str_eq(program_last_line(&r, "", &arena), "10000");
}

Test(program, that_cannot_be_run_has_no_status)
{
    struct program_result r;

    program_run(
        &(struct program){.argv = (const char *const[]){"/no/such", NULL}, .limit_ms = 60000}, &r);
    cr_expect(r.error == ENOENT && r.status == -1);
    run("exit 127", 60000, &r);
    cr_expect(r.error == 0 && r.status == 127);
}

Test(program, leaves_its_daemon_running)
{
    struct program_result r;

    cr_assert_str_eq(run("sleep 1000 & echo $!", 60000, &r), "exited with status 0");
    cr_assert_gt(atoi(r.tail), 1);
    cr_expect(process_lives(atoi(r.tail)));
    kill(atoi(r.tail), SIGKILL);
}

Test(program, is_killed_with_its_children_at_its_limit)
{
    struct program_result r = {0};

    /* On a busy machine the shell may not get as far as its child. */
    for (uint32_t limit_ms = 100; atoi(r.tail) == 0; limit_ms *= 2)
        cr_assert_str_eq(run("sleep 1000 & echo $!; wait", limit_ms, &r), "timed out");
    while (process_lives(atoi(r.tail)))
        usleep(1000);
}

/* The script stalls the driver beyond the limit, and exits once the driver has slept three times.
 */
Test(program, gets_no_time_for_a_stall_after_the_lease_has_expired)
{
    const char *script =
        "sleeps() { sed -n 's/^voluntary_ctxt_switches://p' /proc/$PPID/status; }\n"
        "sleep 0.1; kill -STOP $PPID; sleep 1; kill -CONT $PPID; n=$(sleeps)\n"
        "until [ $(sleeps) -gt $((n + 3)) ]; do sleep 0.01; done";
    struct program_result r;
    int status = -1;

    if (fork() == 0) { /* Criterion may need the descriptor's number in this process. */
        dup2(memfd_create("holds", 0), GUARDIAN_DRIVER_HOLDS);
        holds_record_lease_expiry(GUARDIAN_DRIVER_HOLDS, 1);
        _exit(strcmp(run(script, 1000, &r), "timed out") != 0);
    }
    cr_expect(wait(&status) > 0 && status == 0);
}

/* Otherwise the monitor would take the driver for hung, or PendingTimeout would expire. */
Test(program, announces_its_whole_limit_while_it_waits_for_a_cpu)
{
    struct program_result r;

    starved.limit_ms = UINT64_C(5) * PROGRESS_MS;
    program_run(&(struct program){.argv = (const char *const[]){"true", NULL},
                                  .limit_ms = (uint32_t)starved.limit_ms,
                                  .progress = "a slow start"},
                &r);
    cr_expect_eq(starved.announced_end_ms, starved.limit_ms);
    cr_expect_geq(starved.announced_ms, starved.limit_ms - PROGRESS_MS);
}
