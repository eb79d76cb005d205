#include "base/os/spawn.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/pidfd.h"
#include "base/value.h"

/* In `watched`, the streams are followed by the pipe for a struct failure, and by the pidfd. */
enum { REPORT = SPAWN_STREAMS, PROCESS };
/* A flood of output must not hold up a loop. But what an exited child has left in its pipe is read
 * whole, and Linux lets a pipe grow to 1 MiB. */
enum { PIECE_BYTES = 8192, PIECES_PER_POLL = 8, PIECES_AFTER_EXIT = 128 };
enum { NO_PIDFD_POLL_MS = 10, SHELL_SIGNALLED = 128 };

static const char cannot_run[] = "cannot be run";

struct failure {
    const char *step; /* A literal has the same address in the parent. */
    intptr_t error;
};

/* ------------------------------------------------------------------------ time */

static uint64_t deadline_after(uint32_t ms)
{
    return ms == SPAWN_FOREVER ? UINT64_MAX : clock_boot_ms() + ms;
}

static uint32_t ms_until(uint64_t deadline_ms)
{
    uint64_t now = clock_boot_ms();

    return deadline_ms > now ? (uint32_t)MIN(deadline_ms - now, INT_MAX) : 0;
}

/* Return whether the state's time is over. All time limits of children are decided here. */
static bool is_time_over(struct spawn *s)
{
    if (s->state != SPAWN_RUNNING || !s->plan.excuses_cpu_wait)
        return ms_until(s->deadline_ms) == 0;
    uint32_t step_ms = time_limit_poll(&s->limit, s->pid);

    s->deadline_ms = deadline_after(step_ms);
    return step_ms == 0;
}

/* ------------------------------------------------------------------- the child */

static _Noreturn void fail_to_start(int report, const char *step)
{
    (void)!write(report, &(struct failure){step, errno}, sizeof(struct failure));
    _exit(SPAWN_NOT_RUN);
}

static void close_all(const int *fds, int count)
{
    for (int i = 0; i < count; i++)
        if (fds[i] >= 0)
            close(fds[i]);
}

/* Give the streams their numbers, and return the new number of the report's pipe. Each source is
 * first copied out of the way, since it may have the number that another stream is to get. */
static int place_descriptors(const struct spawn_plan *p, const int ends[REPORT + 1])
{
    const int given[REPORT + 1] = {p->input, p->output, p->errors, p->passed};
    int copies[REPORT + 1];

    for (int i = 0; i <= REPORT; i++) {
        int source = given[i] == SPAWN_FD_0 ? 0 : given[i] > 0 ? given[i] : ends[i];

        copies[i] = source >= 0 ? fcntl(source, F_DUPFD_CLOEXEC, REPORT + 1) : -1;
        if (source >= 0 && copies[i] < 0)
            fail_to_start(ends[REPORT], cannot_run);
    }
    close_all(ends, REPORT + 1);
    for (int i = 0; i < SPAWN_STREAMS; i++)
        if (copies[i] >= 0)
            dup2(copies[i], i);
    close_all(copies, SPAWN_STREAMS);
    if (p->errors == SPAWN_TO_OUTPUT)
        dup2(STDOUT_FILENO, STDERR_FILENO);
    if (!p->closes_others)
        return copies[REPORT];
    if (p->passed == SPAWN_INHERIT)
        close(SPAWN_PASSED_FD);
    dup3(copies[REPORT], REPORT, O_CLOEXEC);
    closefrom(REPORT + 1);
    return REPORT;
}

static void die_with_parent(int signal_number, pid_t parent)
{
    if (signal_number == 0)
        return;
    prctl(PR_SET_PDEATHSIG, signal_number);
    /* The parent may have died before that call. PID 1 of a new namespace cannot see its parent. */
    if (getppid() != parent && getpid() != 1)
        _exit(SPAWN_NOT_RUN);
}

static pid_t fork_for(const struct spawn_plan *p)
{
    return p->skips_fork_handlers ? _Fork() : fork();
}

/* All signals are blocked at first. The caller may have threads, so this allocates no memory.
 * Returns the descriptor of the report's pipe. */
static int set_up_child(const struct spawn_plan *p, const int ends[REPORT + 1], pid_t parent,
                        sigset_t *mask)
{
    pid_t grandchild = p->is_detached ? fork_for(p) : 0;

    if (grandchild < 0)
        fail_to_start(ends[REPORT], cannot_run);
    if (grandchild > 0)
        _exit(0);
    die_with_parent(p->parent_death_signal, parent);
    if (p->group == SPAWN_OWN_GROUP)
        setpgid(0, 0);
    if (p->group == SPAWN_OWN_SESSION)
        setsid();
    int report = place_descriptors(p, ends);

    if (p->argv != NULL && !p->keeps_signals) {
        for (int number = 1; number < NSIG; number++)
            signal(number, SIG_DFL);
        sigemptyset(mask);
    }
    sigprocmask(SIG_SETMASK, mask, NULL);
    if (p->environment != NULL)
        environ = (char **)(uintptr_t)p->environment;
    if (p->directory != NULL && chdir(p->directory) != 0)
        fail_to_start(report, cannot_run);
    const char *failed_step = p->prepare != NULL ? p->prepare(p->data) : NULL;

    if (failed_step != NULL)
        fail_to_start(report, failed_step);
    die_with_parent(p->parent_death_signal, parent); /* A change of user has cleared the signal. */
    return report;
}

static _Noreturn void execute(const struct spawn_plan *p, int report)
{
    (p->is_exact_path ? execv : execvp)(p->path != NULL ? p->path : p->argv[0],
                                        (char *const *)(uintptr_t)p->argv);
    fail_to_start(report, cannot_run);
}

/* Invariant: a child of vfork() changes no memory of its parent, except errno and unused stack. It
 * holds because the steps of set_up_child() that are not excluded here are plain system calls, and
 * because no signal is unblocked before all handlers are reset. */
static bool may_share_memory(const struct spawn_plan *p)
{
    return p->environment == NULL && p->prepare == NULL && !p->is_detached && !p->keeps_signals;
}

/* Returns only in the parent. posix_spawn() would do the same, but lacks steps of the set-up. */
static pid_t vfork_and_execute(const struct spawn_plan *p, const int ends[REPORT + 1], pid_t parent)
{
    sigset_t mask;
    /* NOLINTBEGIN(clang-analyzer-security.insecureAPI.vfork, clang-analyzer-unix.Vfork) */
    pid_t pid = vfork();

    if (pid == 0)
        execute(p, set_up_child(p, ends, parent, &mask));
    /* NOLINTEND(clang-analyzer-security.insecureAPI.vfork, clang-analyzer-unix.Vfork) */
    return pid;
}

/* ------------------------------------------------------------------- the start */

static bool watch(const struct spawn *s, int which)
{
    struct epoll_event event = {.events = which == STDIN_FILENO ? EPOLLOUT : EPOLLIN};

    return fcntl(s->watched[which], F_SETFL, O_NONBLOCK) == 0 &&
           epoll_ctl(s->fd, EPOLL_CTL_ADD, s->watched[which], &event) == 0;
}

/* close() alone would leave the descriptor in the epoll set while another child has a copy. */
static void unwatch(struct spawn *s, int which)
{
    if (s->watched[which] < 0)
        return;
    epoll_ctl(s->fd, EPOLL_CTL_DEL, s->watched[which], NULL);
    close(s->watched[which]);
    s->watched[which] = -1;
}

static void finish(struct spawn *s)
{
    if (s->state == SPAWN_FINISHED)
        return;
    close_all(&s->fd, 1);
    close_all(s->watched, PROCESS + 1);
    time_limit_release(&s->limit);
    s->state = SPAWN_FINISHED;
    s->pid = 0;
}

/* Open what the plan asks for as a stream. `*ret_end` is for the child. */
static bool open_stream(struct spawn *s, int which, int kind, int *ret_end)
{
    const int flags = O_RDWR | O_NOCTTY | O_CLOEXEC;
    int *own = &s->watched[which], pair[2];

    if (kind == SPAWN_NULL) {
        *ret_end = open("/dev/null", flags);
    } else if (kind == SPAWN_TERMINAL) {
        *own = posix_openpt(flags);
        *ret_end = *own >= 0 && unlockpt(*own) == 0 ? ioctl(*own, TIOCGPTPEER, flags) : -1;
    } else if (kind != SPAWN_PIPE) {
        return true;
    } else if (pipe2(pair, O_CLOEXEC) == 0) {
        *own = pair[which == STDIN_FILENO];
        *ret_end = pair[which != STDIN_FILENO];
    }
    return *ret_end >= 0 && (*own < 0 || watch(s, which));
}

/* An ignored SIGCHLD is inherited across exec, and makes the kernel reap each child at once. */
static void stop_ignoring_sigchld(void)
{
    struct sigaction action;

    if (sigaction(SIGCHLD, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
        signal(SIGCHLD, SIG_DFL);
}

/* Returns the descriptor of the report's pipe in the child, and -1 in the parent. */
static int start_child(struct spawn *s, const struct spawn_plan *plan, bool shares_memory)
{
    const int kinds[] = {plan->input, plan->output, plan->errors, plan->passed, SPAWN_PIPE};
    int ends[REPORT + 1] = {-1, -1, -1, -1, -1};
    pid_t parent = getpid();
    sigset_t all, before;

    assert(plan->argv != NULL || plan->passed == SPAWN_INHERIT || plan->closes_others);
    *s = (struct spawn){.fd = epoll_create1(EPOLL_CLOEXEC),
                        .status = -1,
                        .failed_step = cannot_run,
                        .state = SPAWN_RUNNING,
                        .plan = *plan,
                        .watched = {-1, -1, -1, -1, -1, -1},
                        .deadline_ms = deadline_after(plan->excuses_cpu_wait ? 0 : plan->limit_ms)};
    time_limit_start(&s->limit, plan->limit_ms);
    bool is_ready = s->fd >= 0;

    for (int i = 0; is_ready && i <= REPORT; i++)
        is_ready = open_stream(s, i, kinds[i], &ends[i]);
    stop_ignoring_sigchld();
    sigfillset(&all); /* A program's child must run none of the caller's signal handlers. */
    pthread_sigmask(SIG_SETMASK, &all, &before);
    if (!is_ready)
        s->pid = -1;
    else
        s->pid = shares_memory ? vfork_and_execute(plan, ends, parent) : fork_for(plan);
    if (s->pid == 0) {
        finish(s);
        return set_up_child(plan, ends, parent, &before);
    }
    s->error = s->pid < 0 ? errno : 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    close_all(ends, REPORT + 1);
    if (s->pid < 0)
        finish(s);
    else if ((s->watched[PROCESS] = pidfd_of(s->pid)) >= 0 && !watch(s, PROCESS))
        unwatch(s, PROCESS);
    return -1;
}

int spawn_start(struct spawn *s, const struct spawn_plan *plan)
{
    int report = start_child(s, plan, false);

    if (report >= 0)
        execute(plan, report);
    return s->error;
}

bool spawn_fork(struct spawn *s, const struct spawn_plan *plan)
{
    int report = start_child(s, plan, false);

    close_all(&report, 1);
    return report >= 0;
}

/* ------------------------------------------------------------------ the events */

static void read_report(struct spawn *s)
{
    struct failure f;
    ssize_t n = s->watched[REPORT] >= 0 ? read(s->watched[REPORT], &f, sizeof f) : 0;

    if (n == sizeof f) {
        s->failed_step = f.step;
        s->error = (int)f.error;
    }
    if (n >= 0)
        unwatch(s, REPORT);
}

/* A write error is no failure: a child that has missed its input fails on its own. */
static void feed_input(struct spawn *s)
{
    const struct bytes *feed = s->plan.feed;

    if (s->watched[STDIN_FILENO] < 0)
        return;
    ssize_t n = write(s->watched[STDIN_FILENO], feed->data + s->fed, feed->len - s->fed);

    s->fed += n > 0 ? (size_t)n : 0;
    if (s->fed == feed->len || (n < 0 && errno != EAGAIN))
        unwatch(s, STDIN_FILENO);
}

static void collect(struct spawn *s, const char *text, size_t len)
{
    size_t most = s->plan.output_bytes_max;

    bytes_append(&s->output, text, len);
    if (s->output.len > most && s->plan.keeps_last_output)
        bytes_consume(&s->output, s->output.len - most);
    s->output.len = MIN(s->output.len, most);
    *bytes_reserve(&s->output, 1) = '\0';
}

/* Returns whether the stream is still open. */
static bool read_stream(struct spawn *s, int which)
{
    unsigned pieces = s->pid != 0 ? PIECES_PER_POLL : PIECES_AFTER_EXIT;
    char piece[PIECE_BYTES];

    while (pieces-- > 0 && s->watched[which] >= 0) {
        ssize_t n = read(s->watched[which], piece, sizeof piece);

        if (n < 0 && errno == EAGAIN)
            break;
        if (n <= 0)
            unwatch(s, which);
        else if (s->plan.printed != NULL)
            s->plan.printed(which, piece, (size_t)n, s->plan.data);
        else
            collect(s, piece, (size_t)n);
        explicit_bzero(piece, n > 0 ? (size_t)n : 0); /* The output may hold secrets. */
    }
    return s->watched[which] >= 0;
}

/* Look before reaping: afterwards the id of the child's group may be another process's. */
static void reap_if_exited(struct spawn *s)
{
    siginfo_t info = {0};

    if (waitid(P_PID, (id_t)s->pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0) {
        if (info.si_pid == 0)
            return;
        if (s->plan.kills_leftovers)
            kill(-s->pid, SIGKILL);
        waitpid(s->pid, NULL, 0);
        *(info.si_code == CLD_EXITED ? &s->status : &s->signal) = info.si_status;
    }
    unwatch(s, PROCESS);
    s->pid = 0;
    s->state = SPAWN_DRAINING;
    s->deadline_ms = deadline_after(s->plan.drain_ms);
}

static void kill_child(struct spawn *s)
{
    assert(s->pid > 1);
    kill(s->pid, SIGKILL); /* The child may not have its own process group yet. */
    kill(-s->pid, SIGKILL);
    s->state = SPAWN_DYING;
    s->deadline_ms = deadline_after(s->plan.give_up_ms != 0 ? s->plan.give_up_ms : SPAWN_FOREVER);
}

uint32_t spawn_idle_ms(const struct spawn *s)
{
    uint32_t ms = s->state != SPAWN_FINISHED ? ms_until(s->deadline_ms) : 0;

    return s->pid != 0 && s->watched[PROCESS] < 0 ? MIN(ms, NO_PIDFD_POLL_MS) : ms;
}

bool spawn_poll(struct spawn *s, uint32_t wait_ms)
{
    bool has_open_stream = false;

    if (s->state == SPAWN_FINISHED)
        return true;
    if (wait_ms > 0) {
        uint32_t idle_ms = spawn_idle_ms(s);

        poll(&(struct pollfd){.fd = s->fd, .events = POLLIN}, 1, (int)MIN(wait_ms, idle_ms));
    }
    /* Reap first: then all that the child has written is read below, and a caller that comes late
     * does not take an exited child for timed out. */
    if (s->pid != 0)
        reap_if_exited(s);
    read_report(s);
    feed_input(s);
    for (int i = STDOUT_FILENO; i < SPAWN_STREAMS; i++)
        has_open_stream |= read_stream(s, i);
    bool is_due = is_time_over(s);

    if (is_due && s->state == SPAWN_RUNNING) {
        s->timed_out = true;
        kill_child(s);
    } else if (is_due || (s->state == SPAWN_DRAINING && !has_open_stream)) {
        finish(s);
    }
    return s->state == SPAWN_FINISHED;
}

bool spawn_wait(struct spawn *s, uint32_t wait_ms)
{
    uint64_t end_ms = deadline_after(wait_ms);

    while (!spawn_poll(s, ms_until(end_ms)))
        if (ms_until(end_ms) == 0)
            return false;
    return true;
}

int spawn_start_and_await(struct spawn *s, const struct spawn_plan *plan)
{
    if (may_share_memory(plan))
        start_child(s, plan, true);
    else
        spawn_start(s, plan);
    while (s->state != SPAWN_FINISHED && s->watched[REPORT] >= 0) {
        poll(&(struct pollfd){.fd = s->watched[REPORT], .events = POLLIN}, 1, -1);
        read_report(s);
    }
    if (s->error != 0)
        spawn_wait(s, SPAWN_FOREVER);
    return s->error;
}

bool spawn_run(struct spawn *s, const struct spawn_plan *plan)
{
    spawn_start(s, plan);
    spawn_wait(s, SPAWN_FOREVER);
    return s->status == 0 && !s->timed_out;
}

/* --------------------------------------------------------------------- the end */

void spawn_kill(struct spawn *s)
{
    if (s->state == SPAWN_RUNNING)
        kill_child(s);
    if (s->state == SPAWN_DRAINING)
        s->deadline_ms = 0;
    for (int i = 0; s->state != SPAWN_FINISHED && i < SPAWN_STREAMS; i++)
        unwatch(s, i);
}

void spawn_release(struct spawn *s)
{
    finish(s);
    bytes_release(&s->output);
}

void spawn_stop(struct spawn *s)
{
    spawn_kill(s);
    spawn_wait(s, SPAWN_FOREVER);
    spawn_release(s);
}

bool spawn_reap_all(struct spawn *s)
{
    for (;;) {
        siginfo_t info = {0};

        if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0)
            return false;
        if (info.si_pid == 0)
            return true;
        if (s != NULL && info.si_pid == s->pid)
            spawn_poll(s, 0);
        else
            waitpid(info.si_pid, NULL, 0);
    }
}

const char *spawn_output(const struct spawn *s)
{
    return s->output.len > 0 ? (const char *)s->output.data : "";
}

int spawn_shell_status(const struct spawn *s)
{
    return s->signal != 0   ? SHELL_SIGNALLED + s->signal
           : s->status >= 0 ? s->status
                            : SPAWN_NOT_RUN;
}

const char *spawn_describe_failure(const struct spawn *s, struct arena *a)
{
    if (s->error != 0)
        return arena_printf(a, "%s: %s", s->failed_step, strerror(s->error));
    if (s->timed_out)
        return "timed out";
    if (s->signal != 0)
        return arena_printf(a, "was killed by signal %d", s->signal);
    return s->status != 0 ? arena_printf(a, "exited with status %d", s->status) : NULL;
}
