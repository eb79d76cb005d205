#include "resources/tracked_check.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/format/track_values.h"
#include "base/os/spawn.h"
#include "base/os/tree.h"
#include "resources/guardian/exec.h"
#include "resources/os/probe.h"

enum { SHELL_CANNOT_EXECUTE = 126, SHELL_NOT_FOUND = 127, REASON_BYTES = 300, HANGING_MAX = 8 };

struct check {
    uint32_t interval_ms, timeout_ms;
    const char *user, *tcp, *http, *command;
};

static void exit_unless_probe_passes(const struct check *c, const struct probe *p)
{
    char why[REASON_BYTES];
    enum probe_result result = probe_run(p, c->timeout_ms, 0, why, sizeof why);

    if (result == PROBE_PASSED)
        return;
    dprintf(SPAWN_PASSED_FD, "%s", why);
    _exit((int)result);
}

/* Run one check. Only a probe writes its reason to SPAWN_PASSED_FD. */
static int run_check(const struct check *c)
{
    static const char *const of_user[] = {"USER", "LOGNAME", "HOME"};
    struct arena a = {0};
    struct probe p;

    unsetenv("NOTIFY_SOCKET");
    for (size_t i = 0; c->user[0] != '\0' && i < COUNT(of_user); i++)
        unsetenv(of_user[i]);
    if (c->user[0] != '\0' && !exec_become_user(c->user)) {
        dprintf(SPAWN_PASSED_FD, "TrackUser %s",
                errno == ENOENT ? "does not exist" : "needs a daemon that runs as root");
        return SHELL_CANNOT_EXECUTE;
    }
    if (c->tcp[0] != '\0' && probe_parse_tcp(c->tcp, &a, &p) == NULL)
        exit_unless_probe_passes(c, &p);
    if (c->http[0] != '\0' && probe_parse_http(c->http, &a, &p) == NULL)
        exit_unless_probe_passes(c, &p);
    if (c->command[0] == '\0')
        return EXIT_SUCCESS;
    close(SPAWN_PASSED_FD);
    execl("/bin/sh", "sh", "-c", c->command, NULL);
    return SHELL_NOT_FOUND;
}

static void print_result(const struct spawn *end)
{
    const char *reason = spawn_output(end);
    bool cannot_run = end->status == SHELL_CANNOT_EXECUTE || end->status == SHELL_NOT_FOUND;

    if (end->error != 0)
        printf(TRACK_VALUE_CANNOT_RUN "no process can be started: %s\n", strerror(end->error));
    else if (end->timed_out)
        puts(TRACK_VALUE_FAILS "the check did not finish within TrackTimeout");
    else if (end->signal != 0)
        printf(TRACK_VALUE_FAILS "TrackCommand was killed by signal %d\n", end->signal);
    else if (end->status == 0)
        puts(TRACK_VALUE_PASSES);
    else if (reason[0] != '\0')
        printf("%s%s\n", cannot_run ? TRACK_VALUE_CANNOT_RUN : TRACK_VALUE_FAILS, reason);
    else if (cannot_run)
        puts(TRACK_VALUE_CANNOT_RUN "the program of TrackCommand is missing or not executable");
    else
        printf(TRACK_VALUE_FAILS "TrackCommand exited with status %d\n", end->status);
}

/* Kill all that the checks have left, and return how many processes have not exited yet. One that
 * hangs in the kernel is reaped later, so that it cannot hold up the next result. */
static size_t kill_leftovers(void)
{
    struct tree left = {0};
    size_t count = spawn_reap_all(NULL) ? tree_kill(&left, getpid(), NULL, 0) : 0;

    tree_release(&left);
    return count;
}

static void check_once(const struct check *c)
{
    const struct spawn_plan plan = {.input = SPAWN_NULL,
                                    .output = SPAWN_NULL,
                                    .errors = SPAWN_NULL,
                                    .passed = SPAWN_PIPE,
                                    .closes_others = true,
                                    .output_bytes_max = REASON_BYTES - 1,
                                    .limit_ms = c->timeout_ms,
                                    .give_up_ms = 1};
    struct spawn child;

    if (spawn_fork(&child, &plan))
        _exit(run_check(c));
    spawn_wait(&child, SPAWN_FOREVER);
    kill_leftovers();
    print_result(&child);
    spawn_release(&child);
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
