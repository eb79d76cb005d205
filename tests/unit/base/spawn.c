#include "base/os/spawn.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/pidfd.h"
#include "base/value.h"

#define SHELL(script) ((const char *const[]){"sh", "-c", script, NULL})
#define CAPTURED .output = SPAWN_PIPE, .output_bytes_max = SIZE_MAX
#define PLAN(...) (&(struct spawn_plan){__VA_ARGS__})
#define UNLIMITED(...) PLAN(.limit_ms = SPAWN_FOREVER, __VA_ARGS__)

static struct spawn s;
static struct arena arena;

static void release(void)
{
    spawn_release(&s);
    arena_release(&arena);
}

TestSuite(spawn, .fini = release, .timeout = 300);

static const char *output_of(const struct spawn_plan *plan)
{
    spawn_release(&s);
    spawn_run(&s, plan);
    return spawn_output(&s);
}

static const char *failure_of(const struct spawn_plan *plan)
{
    cr_expect(!spawn_run(&s, plan));
    return spawn_describe_failure(&s, &arena);
}

/* Start a child that prints a process id, and get that id. This process adopts the orphans. */
static pid_t start_and_read_pid(const struct spawn_plan *plan)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    spawn_release(&s);
    cr_assert_eq(spawn_start(&s, plan), 0);
    while (!spawn_poll(&s, SPAWN_FOREVER) && s.output.len == 0)
        continue;
    return (pid_t)strtol(spawn_output(&s), NULL, 10);
}

static int terminating_signal(pid_t pid)
{
    int status = 0;

    cr_assert_eq(waitpid(pid, &status, 0), pid);
    return WTERMSIG(status);
}

static const char *refuse(void *data)
{
    (void)data;
    errno = EPERM;
    return "cannot change its user";
}

static int count_descriptors(void)
{
    int count = 0;

    for (int fd = 0; fd < 256; fd++)
        count += fcntl(fd, F_GETFD) >= 0;
    return count;
}

Test(spawn, each_end_is_described_and_leaves_no_child_and_no_descriptor)
{
    int open_before = count_descriptors();

    cr_expect_str_eq(failure_of(UNLIMITED(.argv = SHELL("exit 127"))), "exited with status 127");
    cr_expect_str_eq(failure_of(UNLIMITED(.argv = SHELL("kill $$"))), "was killed by signal 15");
    cr_expect_eq(spawn_shell_status(&s), 143);
    cr_expect_str_eq(failure_of(UNLIMITED(.argv = SHELL(":"), .is_exact_path = true, CAPTURED)),
                     "cannot be run: No such file or directory");
    cr_expect_str_eq(failure_of(UNLIMITED(.argv = SHELL(":"), .prepare = refuse)),
                     "cannot change its user: Operation not permitted");
    cr_expect_str_eq(failure_of(PLAN(.argv = SHELL("exec sleep 999"))), "timed out");
    cr_expect_str_eq(
        failure_of(PLAN(.argv = SHELL("exec sleep 999"), .limit_ms = 9, .excuses_cpu_wait = true)),
        "timed out");
    cr_expect(!spawn_reap_all(NULL));
    cr_expect_eq(count_descriptors(), open_before);
}

Test(spawn, a_program_gets_its_environment_directory_and_streams)
{
    const char *script = "echo $A $PWD; echo error >&2; cat; test -t 1 && echo terminal";

    cr_expect_str_eq(output_of(UNLIMITED(.argv = SHELL(script), CAPTURED, .input = SPAWN_NULL,
                                         .errors = SPAWN_TO_OUTPUT, .directory = "/dev",
                                         .environment = (char *[]){"A=a", NULL})),
                     "a /dev\nerror\n");
    cr_expect_str_eq(output_of(UNLIMITED(.argv = SHELL("test -t 1 && echo yes, cut"),
                                         .output = SPAWN_TERMINAL, .output_bytes_max = 3)),
                     "yes");
    cr_expect_str_eq(output_of(UNLIMITED(.argv = SHELL("seq 99999"), .output = SPAWN_PIPE,
                                         .output_bytes_max = 7, .keeps_last_output = true)),
                     "\n99999\n");
}

Test(spawn, descriptors_are_placed_whatever_their_numbers_and_others_are_closed)
{
    const char *script = "cat <&3; test -e /dev/fd/99 && echo open";
    int ends[2];

    cr_assert(pipe(ends) == 0 && write(ends[1], "a", 1) == 1 && close(ends[1]) == 0);
    cr_assert(dup2(ends[0], 0) == 0 && dup2(ends[0], 99) == 99);
    struct spawn_plan *plan =
        UNLIMITED(.argv = SHELL(script), CAPTURED, .input = SPAWN_NULL, .passed = spawn_fd(0));

    cr_expect_str_eq(output_of(plan), "aopen\n");
    plan->closes_others = true;
    cr_expect_str_eq(output_of(plan), "");
}

Test(spawn, a_program_gets_default_signals_unless_it_keeps_them)
{
    struct spawn_plan *plan = UNLIMITED(.argv = SHELL("kill -HUP $$"));

    signal(SIGHUP, SIG_IGN);
    cr_expect(!spawn_run(&s, plan) && s.signal == SIGHUP);
    plan->keeps_signals = true;
    cr_expect(spawn_run(&s, plan));
}

Test(spawn, a_loop_feeds_and_reads_more_than_a_pipe_holds)
{
    static uint8_t text[1 << 20];
    const struct bytes feed = {.data = memset(text, 'x', sizeof text), .len = sizeof text};

    spawn_start(&s, UNLIMITED(.argv = SHELL("cat"), CAPTURED, .input = SPAWN_PIPE, .feed = &feed));
    while (!spawn_poll(&s, 0))
        poll(&(struct pollfd){.fd = s.fd, .events = POLLIN}, 1, (int)spawn_idle_ms(&s));
    cr_expect(s.status == 0 && s.output.len == sizeof text);
}

Test(spawn, a_caller_that_comes_late_does_not_take_an_exit_for_a_timeout)
{
    spawn_start(&s, PLAN(.argv = SHELL("echo done"), CAPTURED));
    waitid(P_PID, (id_t)s.pid, &(siginfo_t){0}, WEXITED | WNOWAIT);
    cr_expect(spawn_poll(&s, 0) && !s.timed_out && s.status == 0);
    cr_expect_str_eq(spawn_output(&s), "done\n");
}

Test(spawn, a_stall_of_the_caller_is_excused_only_on_request)
{
    struct spawn strict;

    spawn_start(&strict, PLAN(.argv = SHELL("exec sleep 999"), .limit_ms = 2000));
    spawn_start(&s,
                PLAN(.argv = SHELL("exec sleep 999"), .limit_ms = 2000, .excuses_cpu_wait = true));
    spawn_poll(&s, 0);
    spawn_wait(&strict, SPAWN_FOREVER);
    cr_expect(strict.timed_out && !spawn_wait(&s, 1) && !s.timed_out);
    spawn_stop(&s);
}

Test(spawn, descendants_are_killed_with_the_group_or_as_leftovers_and_otherwise_stay)
{
    pid_t pid = start_and_read_pid(
        UNLIMITED(.argv = SHELL("sleep 999 & echo $!; wait"), CAPTURED, .group = SPAWN_OWN_GROUP));

    spawn_stop(&s);
    cr_expect_eq(terminating_signal(pid), SIGKILL);
    for (int kills = 0; kills < 2; kills++) {
        pid = start_and_read_pid(UNLIMITED(.argv = SHELL("sleep 999 & echo $!"), CAPTURED,
                                           .group = SPAWN_OWN_SESSION, .kills_leftovers = kills));
        spawn_wait(&s, SPAWN_FOREVER); /* It returns although the descendant has the pipe. */
        kill(pid, SIGTERM);
        cr_expect_eq(terminating_signal(pid), kills ? SIGKILL : SIGTERM);
    }
}

/* The filter makes kill() do nothing, as for a child that hangs in the kernel. */
Test(spawn, a_child_that_outlasts_its_kill_is_given_up_and_reaped_later)
{
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_kill, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};

    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    cr_assert_eq(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){4, filter}), 0);
    spawn_start(&s, PLAN(.argv = SHELL("exec sleep 999"), .give_up_ms = 1));
    int process = pidfd_of(s.pid);

    cr_expect(spawn_wait(&s, SPAWN_FOREVER) && s.timed_out && s.signal == 0);
    cr_expect(spawn_reap_all(NULL));
    pidfd_kill(process, SIGKILL);
    poll(&(struct pollfd){.fd = process, .events = POLLIN}, 1, -1);
    cr_expect(!spawn_reap_all(NULL));
}

static const char *clear_parent_death_signal(void *data)
{
    (void)data;
    prctl(PR_SET_PDEATHSIG, 0); /* As a change of the user does. */
    return NULL;
}

Test(spawn, a_child_dies_with_its_parent_also_after_a_change_of_user)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (spawn_fork(&s, UNLIMITED(CAPTURED))) {
        int error = spawn_start_and_await(&s, UNLIMITED(.argv = SHELL("exec sleep 999"),
                                                        .parent_death_signal = SIGUSR1,
                                                        .prepare = clear_parent_death_signal));
        _exit(error != 0 || dprintf(STDOUT_FILENO, "%d", s.pid) < 0);
    }
    spawn_wait(&s, SPAWN_FOREVER);
    cr_expect_eq(terminating_signal((pid_t)strtol(spawn_output(&s), NULL, 10)), SIGUSR1);
}

static long count_page_faults(void)
{
    struct rusage usage;

    getrusage(RUSAGE_THREAD, &usage);
    return usage.ru_minflt;
}

Test(spawn, an_awaited_start_causes_no_page_faults_in_the_caller)
{
    enum { PAGES = 2000 };
    size_t size = PAGES * (size_t)getpagesize();
    char *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    cr_assert_neq(memory, MAP_FAILED);
    madvise(memory, size, MADV_NOHUGEPAGE);
    memset(memory, 1, size);
    cr_assert_eq(spawn_start_and_await(&s, UNLIMITED(.argv = SHELL(":"))), 0);
    long before = count_page_faults();

    memset(memory, 2, size);
    cr_expect_lt(count_page_faults() - before, PAGES / 2);
    spawn_wait(&s, SPAWN_FOREVER);
    munmap(memory, size);
}

static const char *set_flag(void *data)
{
    *(bool *)data = true;
    return NULL;
}

static const char *awaited_output_of(const struct spawn_plan *plan)
{
    spawn_release(&s);
    cr_assert_eq(spawn_start_and_await(&s, plan), 0);
    spawn_wait(&s, SPAWN_FOREVER);
    return spawn_output(&s);
}

Test(spawn, an_awaited_start_changes_nothing_in_the_caller)
{
    int open_before = count_descriptors();
    char **own_environment = environ;
    bool flag = false;

    signal(SIGUSR1, SIG_IGN);
    cr_expect_str_eq(awaited_output_of(UNLIMITED(.argv = SHELL("pwd; kill -USR1 $$"),
                                                 .directory = "/", CAPTURED)),
                     "/\n");
    cr_expect_eq(s.signal, SIGUSR1);
    cr_expect_eq(signal(SIGUSR1, SIG_DFL), SIG_IGN);
    cr_expect_str_eq(awaited_output_of(UNLIMITED(.argv = SHELL("echo $A"),
                                                 .environment = (char *[]){"A=1", NULL}, CAPTURED)),
                     "1\n");
    cr_expect_eq(environ, own_environment);
    awaited_output_of(UNLIMITED(.argv = SHELL(":"), .prepare = set_flag, .data = &flag));
    cr_expect(!flag);
    cr_expect_eq(spawn_start_and_await(&s, UNLIMITED(.argv = SHELL(":"), .path = "/absent")),
                 ENOENT);
    cr_expect_eq(count_descriptors(), open_before);
}

/* As when an init or a script that ignores SIGCHLD has started this program. */
Test(spawn, an_inherited_ignoring_of_sigchld_loses_no_status)
{
    signal(SIGCHLD, SIG_IGN);
    cr_expect_str_eq(failure_of(UNLIMITED(.argv = SHELL("exit 3"))), "exited with status 3");
}

static int handlers_run;

static void on_fork(void)
{
    handlers_run++;
}

static int status_of_fork(const struct spawn_plan *plan)
{
    if (spawn_fork(&s, plan))
        _exit(handlers_run);
    waitid(P_PID, (id_t)s.pid, &(siginfo_t){0}, WEXITED | WNOWAIT);
    cr_expect(!spawn_reap_all(&s));
    return s.status;
}

Test(spawn, a_fork_may_skip_the_handlers_or_be_detached)
{
    pthread_atfork(NULL, NULL, on_fork);
    cr_expect_eq(status_of_fork(UNLIMITED()), 1);
    cr_expect_eq(status_of_fork(UNLIMITED(.skips_fork_handlers = true)), 0);
    cr_expect_eq(status_of_fork(UNLIMITED(.is_detached = true)), 0);
}
