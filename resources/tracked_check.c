#include "resources/tracked_check.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/format/track_values.h"
#include "base/os/pidfd.h"
#include "base/os/tree.h"
#include "resources/guardian/exec.h"
#include "resources/os/probe.h"

enum { SHELL_CANNOT_EXECUTE = 126, SHELL_NOT_FOUND = 127, REASON_BYTES = 300, HANGING_MAX = 8 };

struct check {
    uint32_t interval_ms, timeout_ms;
    const char *user, *tcp, *http, *command;
};

static void exit_unless_probe_passes(const struct check *c, const struct probe *p, int reason_fd)
{
    char why[REASON_BYTES];
    enum probe_result result = probe_run(p, c->timeout_ms, why, sizeof why);

    if (result == PROBE_PASSED)
        return;
    dprintf(reason_fd, "%s", why);
    _exit((int)result);
}

/* Run one check. Only a probe writes its reason to `reason_fd`. */
static _Noreturn void run_check(const struct check *c, int reason_fd)
{
    static const char *const of_user[] = {"USER", "LOGNAME", "HOME"};
    int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    struct arena a = {0};
    struct probe p;

    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        dup2(nothing, fd);
    unsetenv("NOTIFY_SOCKET");
    for (size_t i = 0; c->user[0] != '\0' && i < COUNT(of_user); i++)
        unsetenv(of_user[i]);
    if (c->user[0] != '\0' && !exec_become_user(c->user)) {
        dprintf(reason_fd, "TrackUser %s",
                errno == ENOENT ? "does not exist" : "needs a daemon that runs as root");
        _exit(SHELL_CANNOT_EXECUTE);
    }
    if (c->tcp[0] != '\0' && probe_parse_tcp(c->tcp, &a, &p) == NULL)
        exit_unless_probe_passes(c, &p, reason_fd);
    if (c->http[0] != '\0' && probe_parse_http(c->http, &a, &p) == NULL)
        exit_unless_probe_passes(c, &p, reason_fd);
    if (c->command[0] == '\0')
        _exit(EXIT_SUCCESS);
    execl("/bin/sh", "sh", "-c", c->command, NULL);
    _exit(SHELL_NOT_FOUND);
}

static void print_result(const siginfo_t *end, const char *reason)
{
    bool cannot_run = end->si_status == SHELL_CANNOT_EXECUTE || end->si_status == SHELL_NOT_FOUND;

    if (end->si_pid == 0)
        puts(TRACK_VALUE_FAILS "the check did not finish within TrackTimeout");
    else if (end->si_code != CLD_EXITED)
        printf(TRACK_VALUE_FAILS "TrackCommand was killed by signal %d\n", end->si_status);
    else if (end->si_status == 0)
        puts(TRACK_VALUE_PASSES);
    else if (reason[0] != '\0')
        printf("%s%s\n", cannot_run ? TRACK_VALUE_CANNOT_RUN : TRACK_VALUE_FAILS, reason);
    else if (cannot_run)
        puts(TRACK_VALUE_CANNOT_RUN "the program of TrackCommand is missing or not executable");
    else
        printf(TRACK_VALUE_FAILS "TrackCommand exited with status %d\n", end->si_status);
}

/* Kill all that the checks have left, and return how many processes have not exited yet. One that
 * hangs in the kernel is reaped later, so that it cannot hold up the next result. */
static size_t kill_leftovers(void)
{
    struct tree left = {0};
    pid_t reaped;

    while ((reaped = waitpid(-1, NULL, WNOHANG)) > 0)
        continue;
    size_t count = reaped == 0 ? tree_kill(&left, getpid(), NULL, 0) : 0;

    tree_release(&left);
    return count;
}

/* `ret->si_pid` is 0 after a timeout. */
static void finish_check(const struct check *c, pid_t child, siginfo_t *ret)
{
    struct pollfd exited = {.fd = pidfd_of(child), .events = POLLIN};

    poll(&exited, 1, (int)c->timeout_ms);
    close(exited.fd);
    *ret = (siginfo_t){0};
    waitid(P_PID, (id_t)child, ret, WEXITED | WNOHANG);
    kill_leftovers();
}

static void check_once(const struct check *c)
{
    char reason[REASON_BYTES] = "";
    pid_t child = -1;
    int ends[2] = {-1, -1};
    siginfo_t end;

    if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) == 0 && (child = fork()) == 0)
        run_check(c, ends[1]);
    if (child < 0) {
        printf(TRACK_VALUE_CANNOT_RUN "no process can be started: %s\n", strerror(errno));
    } else {
        finish_check(c, child, &end);
        if (read(ends[0], reason, sizeof reason - 1) < 0)
            reason[0] = '\0';
        print_result(&end, reason);
    }
    close(ends[0]);
    close(ends[1]);
}

int tracked_check_main(char *const arguments[TRACKED_CHECK_ARGUMENTS])
{
    const struct check c = {.interval_ms = (uint32_t)strtoul(arguments[0], NULL, 10),
                            .timeout_ms = (uint32_t)strtoul(arguments[1], NULL, 10),
                            .user = arguments[2],
                            .tcp = arguments[3],
                            .http = arguments[4],
                            .command = arguments[5]};
    struct pollfd reader_is_gone = {.fd = STDOUT_FILENO};

    /* The checks stay in this process group, which the daemon kills when it needs them no more. */
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    for (;;) {
        uint64_t next_ms = clock_boot_ms() + c.interval_ms;

        if (kill_leftovers() < HANGING_MAX)
            check_once(&c);
        else
            puts(TRACK_VALUE_FAILS "earlier checks hang in the kernel, and cannot be killed");
        uint64_t now_ms = clock_boot_ms();
        if (fflush(stdout) != 0 ||
            poll(&reader_is_gone, 1, next_ms > now_ms ? (int)(next_ms - now_ms) : 0) > 0)
            return EXIT_SUCCESS;
    }
}
