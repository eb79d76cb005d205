#include "resources/driver/program.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/format/escapes.h"
#include "base/os/pidfd.h"
#include "base/os/script_flaw.h"
#include "resources/driver/driver.h"
#include "resources/driver/secrets.h"
#include "resources/guardian/exec.h"

enum { PROGRESS_MS = 60000, BUDGET_POLL_MS = 50 };

static bool shares_group;

void program_share_process_group(void)
{
    shares_group = true;
}

/* Replace this process by the program, which dies with `parent`. Returns only on failure. */
static void exec_program(const struct program *p, pid_t parent)
{
    static const char *const inherited[] = {EXEC_USER_VARIABLES, NULL};

    signal(SIGPIPE, SIG_DFL);
    for (const char *const *name = inherited; p->user != NULL && *name != NULL; name++)
        unsetenv(*name);
    for (const char *const *entry = p->environment; entry != NULL && *entry != NULL; entry++)
        putenv((char *)(uintptr_t)*entry);
    if (p->user == NULL || exec_become_user(p->user)) {
        /* A replacement driver process must not find this program still running. */
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() == parent)
            execvp(p->argv[0], (char *const *)(uintptr_t)p->argv);
    }
}

static _Noreturn void exec_in_child(const struct program *p, int report, pid_t driver)
{
    if (!shares_group)
        setpgid(0, 0);
    holds_record_program(GUARDIAN_DRIVER_HOLDS, getpid());
    exec_program(p, driver);
    int error = errno;
    _exit(write(report, &error, sizeof error) > 0 ? 127 : 126);
}

int program_exec(const struct program *p)
{
    exec_program(p, getppid());
    driver_log("%s cannot be run: %s", p->argv[0], strerror(errno));
    return 127;
}

static bool wait_for_exit(pid_t child, uint64_t end_ms)
{
    struct pollfd process = {.fd = pidfd_of(child), .events = POLLIN};
    bool exited = false;
    uint64_t now_ms;

    while (!exited && (now_ms = clock_boot_ms()) < end_ms) {
        /* Without a pidfd, poll for the child's exit every 10 ms. */
        uint64_t step_ms = process.fd < 0 ? 10 : 3600000;
        siginfo_t info = {0};

        poll(&process, 1, (int)(end_ms - now_ms < step_ms ? end_ms - now_ms : step_ms));
        waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT);
        exited = info.si_pid != 0;
    }
    if (process.fd >= 0)
        close(process.fd);
    return exited;
}

/* Like wait_for_exit(), but report progress and obey the TerminateBudget if `p` asks for that. */
static bool wait_with_progress(const struct program *p, pid_t child, uint64_t end_ms,
                               bool *overtaken)
{
    uint64_t step_ms = p->within_budget != NULL ? BUDGET_POLL_MS : PROGRESS_MS;
    uint64_t now_ms, announce_ms = 0;

    while (!*overtaken && (now_ms = clock_boot_ms()) < end_ms) {
        if (p->progress != NULL && now_ms >= announce_ms) {
            driver_progress((uint32_t)(end_ms - now_ms), "%s", p->progress);
            announce_ms = now_ms + PROGRESS_MS;
        }
        if (wait_for_exit(child, end_ms - now_ms < step_ms ? end_ms : now_ms + step_ms))
            return true;
        *overtaken =
            p->within_budget != NULL && driver_budget_ends_before(p->within_budget, end_ms);
    }
    return false;
}

off_t program_log_size(void)
{
    struct stat s;

    return fstat(STDERR_FILENO, &s) == 0 && S_ISREG(s.st_mode) ? s.st_size : 0;
}

void program_read_log(off_t from, char tail[PROGRAM_TAIL_BYTES])
{
    char text[4 * PROGRAM_TAIL_BYTES] = "";
    size_t len;
    off_t to = program_log_size();
    int fd = to != from ? open("/proc/self/fd/2", O_RDONLY | O_CLOEXEC) : -1;

    if (fd < 0)
        return;
    bool is_cut = to < from; /* The log was rotated. */
    if (is_cut)
        from = 0;
    is_cut |= to - from >= (off_t)sizeof text;
    if (to - from >= (off_t)sizeof text)
        from = to - (off_t)(sizeof text - 1);
    ssize_t n = pread(fd, text, (size_t)(to - from), from);
    close(fd);
    for (ssize_t i = 0; i < n; i++)
        if (text[i] == '\0')
            text[i] = ' ';
    char *redacted = driver_secrets_redact(text, is_cut);
    len = escapes_strip(redacted, strlen(redacted));
    redacted[len] = '\0';
    snprintf(tail, PROGRAM_TAIL_BYTES, "%.*s", PROGRAM_TAIL_BYTES - 1,
             redacted + (len < PROGRAM_TAIL_BYTES ? 0 : len - (PROGRAM_TAIL_BYTES - 1)));
    free(redacted);
}

void program_run(const struct program *p, struct program_result *ret)
{
    uint64_t end_ms = clock_boot_ms() + p->limit_ms;
    off_t log_from = program_log_size();
    pid_t driver = getpid(), child;
    int report[2], status = 0;

    *ret = (struct program_result){.status = -1};
    if (pipe2(report, O_CLOEXEC | O_NONBLOCK) != 0) {
        ret->error = errno;
        return;
    }
    child = fork();
    if (child == 0)
        exec_in_child(p, report[1], driver);
    ret->error = child < 0 ? errno : 0;
    close(report[1]);
    if (child > 0) {
        ret->timed_out = !wait_with_progress(p, child, end_ms, &ret->overtaken);
        if (ret->timed_out) {
            kill(-child, SIGKILL);
            kill(child, SIGKILL); /* The child may not have its own process group yet. */
        }
        while (waitpid(child, &status, 0) < 0 && errno == EINTR)
            continue;
        holds_record_program(GUARDIAN_DRIVER_HOLDS, 0);
        if (read(report[0], &ret->error, sizeof ret->error) <= 0 && WIFEXITED(status))
            ret->status = WEXITSTATUS(status);
        ret->signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
        program_read_log(log_from, ret->tail);
        if (ret->status != 0 && !ret->timed_out)
            ret->flaw = script_flaw(p->argv[0]);
    }
    close(report[0]);
}

const char *program_last_line(const struct program_result *r, const char *prefix, struct arena *a)
{
    size_t prefix_len = strlen(prefix), found_len = 0;
    const char *found = "";

    for (const char *line = r->tail; *line != '\0'; line += strspn(line, "\r\n")) {
        size_t len = strcspn(line, "\r\n");

        if (len > prefix_len && strncmp(line, prefix, prefix_len) == 0) {
            found = line + prefix_len;
            found_len = len - prefix_len;
        }
        line += len;
    }
    return arena_strndup(a, found, found_len);
}

const char *program_describe_result(const struct program_result *r, struct arena *a)
{
    if (r->flaw != NULL)
        return arena_printf(a, "has failed: the file %s", r->flaw);
    if (r->error != 0)
        return arena_printf(a, "cannot be run: %s", strerror(r->error));
    if (r->overtaken)
        return "was killed: the lease expired, and too little TerminateBudget remains for it to "
               "finish";
    if (r->timed_out)
        return "timed out";
    if (r->signal != 0)
        return arena_printf(a, "was killed by signal %d", r->signal);
    return arena_printf(a, "exited with status %d", r->status);
}
