#include "node/daemon_supervisor.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "base/os/spawn.h"
#include "node/daemon.h"
#include "node/host/in_container.h"

enum { PAUSE_MS_MIN = 100, PAUSE_MS_MAX = 5000, HEALTHY_MS = 1000 };

/* The signals that the supervisor waits for. It takes them with sigtimedwait(), never by a
 * handler. */
static void watched_signals(sigset_t *set)
{
    sigemptyset(set);
    sigaddset(set, SIGTERM);
    sigaddset(set, SIGINT);
    sigaddset(set, SIGHUP);
    sigaddset(set, SIGUSR1); /* The daemon reports that the logs were renamed. */
    sigaddset(set, SIGCHLD);
}

static pid_t supervisor; /* In the daemon: its parent; 0 if there is none. */

void supervisor_reopen_log(void)
{
    if (supervisor != 0 && getppid() == supervisor)
        kill(supervisor, SIGUSR1);
}

bool supervisor_ends_container(void)
{
    return container_exits_with_process("/proc", supervisor);
}

static void start(struct spawn *child, int (*worker)(void *data), void *data)
{
    const struct spawn_plan plan = {.parent_death_signal = SIGKILL, .limit_ms = SPAWN_FOREVER};
    pid_t parent = getpid();

    if (!spawn_fork(child, &plan))
        return;
    supervisor = parent;
    sigset_t set;
    watched_signals(&set);
    sigprocmask(SIG_UNBLOCK, &set, NULL);
    exit(worker(data));
}

/* Wait at most `ms` for a signal; if `ms` is -1, wait without limit. Returns 0 if none came. */
static int wait_signal(const sigset_t *set, int ms)
{
    struct timespec limit = {.tv_sec = ms / 1000, .tv_nsec = (ms % 1000) * 1000000L};
    int got = ms < 0 ? sigwaitinfo(set, NULL) : sigtimedwait(set, NULL, &limit);

    if (got == SIGHUP || got == SIGUSR1)
        log_reopen();
    return got > 0 ? got : 0;
}

/* Wait for `ms`, whatever other signals come. Returns true if SIGTERM or SIGINT came. */
static bool pause_for(const sigset_t *set, int ms)
{
    uint64_t until = clock_boot_ms() + (uint64_t)ms;

    for (uint64_t now = clock_boot_ms(); now < until; now = clock_boot_ms()) {
        int signum = wait_signal(set, (int)(until - now));
        if (signum == SIGTERM || signum == SIGINT)
            return true;
    }
    return false;
}

/* Wait until the child exits, and pass signals on to it. Sets *stopping if SIGTERM or SIGINT came.
 */
static void tend(struct spawn *child, const sigset_t *set, bool *stopping)
{
    while (!spawn_poll(child, 0)) {
        int signum = wait_signal(set, -1);
        if (signum == SIGTERM || signum == SIGINT) {
            *stopping = true;
            kill(child->pid, SIGTERM);
        } else if (signum == SIGHUP) {
            kill(child->pid, SIGHUP);
        }
    }
}

static bool is_final(int status)
{
    return status == EXIT_ORDERLY || status == EXIT_UNUSABLE || status == EXIT_CONFIG;
}

static void log_end(pid_t pid, const struct spawn *child, int wait_ms)
{
    const char *how = child->signal != 0 ? "was killed by signal" : "exited with status";
    int number = child->signal != 0 ? child->signal : child->status;

    log_warn("supervisor", "the daemon (pid %ld) %s %d; starting it again in %d ms", (long)pid, how,
             number, wait_ms);
}

int supervise(int (*worker)(void *data), void (*before_retry)(void *data), void *data)
{
    bool stopping = false;
    int pause_ms = 0;
    sigset_t set;

    watched_signals(&set);
    sigprocmask(SIG_BLOCK, &set, NULL);
    for (;;) {
        uint64_t started = clock_boot_ms();
        struct spawn child;
        start(&child, worker, data);
        pid_t pid = child.pid;
        tend(&child, &set, &stopping);
        if (stopping || is_final(child.status))
            return child.status >= 0 ? child.status : EXIT_FAILSTOP;
        uint64_t ran_ms = clock_boot_ms() - started;
        if (ran_ms >= HEALTHY_MS)
            pause_ms = 0;
        /* The pause is the least time between two starts, so subtract the time that the daemon ran.
         * Do not wait longer than that: this node's lease is running out. */
        int wait_ms = ran_ms < (uint64_t)pause_ms ? pause_ms - (int)ran_ms : 0;
        if (pid != 0)
            log_end(pid, &child, wait_ms);
        else /* The machine may lack processes or memory only for a while. */
            log_error("supervisor", "cannot start the daemon: fork: %s; trying again in %d ms",
                      strerror(child.error), wait_ms);
        if (pause_for(&set, wait_ms))
            return EXIT_ORDERLY;
        if (before_retry != NULL && child.status == EXIT_TEMPORARY)
            before_retry(data);
        pause_ms = pause_ms == 0                 ? PAUSE_MS_MIN
                   : pause_ms * 2 > PAUSE_MS_MAX ? PAUSE_MS_MAX
                                                 : pause_ms * 2;
    }
}
