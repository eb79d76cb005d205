#include "resources/driver/program.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/format/escapes.h"
#include "base/os/script_flaw.h"
#include "base/os/spawn.h"
#include "resources/driver/driver.h"
#include "resources/driver/secrets.h"
#include "resources/guardian/exec.h"
#include "resources/os/host_name.h"

enum { PROGRESS_MS = 60000, BUDGET_POLL_MS = 50 };

static bool shares_group;

void program_share_process_group(void)
{
    shares_group = true;
}

static const char *enter_environment(const struct program *p)
{
    static const char *const inherited[] = {EXEC_USER_VARIABLES, NULL};

    if (!host_name_enter(p->host_name))
        return "cannot set its host name";
    for (const char *const *name = inherited; p->user != NULL && *name != NULL; name++)
        unsetenv(*name);
    for (const char *const *entry = p->environment; entry != NULL && *entry != NULL; entry++)
        putenv((char *)(uintptr_t)*entry);
    return p->user == NULL || exec_become_user(p->user) ? NULL : "cannot change to its user";
}

static const char *prepare_program(void *program)
{
    holds_record_program(GUARDIAN_DRIVER_HOLDS, getpid());
    return enter_environment(program);
}

int program_exec(const struct program *p)
{
    pid_t parent = getppid();

    signal(SIGPIPE, SIG_DFL);
    if (enter_environment(p) == NULL && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 &&
        getppid() == parent)
        execvp(p->argv[0], (char *const *)(uintptr_t)p->argv);
    driver_log("%s cannot be run: %s", p->argv[0], strerror(errno));
    return SPAWN_NOT_RUN;
}

struct progress {
    const char *text; /* NULL: announce nothing. */
    uint64_t end_ms;  /* The end of the time limit, by driver_clock_ms(). */
    uint64_t due_ms;  /* The next announcement, by clock_boot_ms(). */
};

/* The monitor counts the announced wait by the resource's clock. If it got the rest of the real
 * time, it would take the driver of a starved program for hung long before the program's limit. */
static void announce_progress_if_due(struct progress *p)
{
    if (p->text == NULL || clock_boot_ms() < p->due_ms)
        return;
    uint64_t now_ms = driver_clock_ms();

    if (now_ms < p->end_ms)
        driver_progress((uint32_t)(p->end_ms - now_ms), "%s", p->text);
    p->due_ms = clock_boot_ms() + PROGRESS_MS;
}

/* Wait for the program for `limit_ms` of real time. Returns false as soon as that time exceeds the
 * TerminateBudget. */
static bool wait_within_budget(const struct program *p, struct spawn *s, struct progress *progress)
{
    uint32_t step_ms = p->within_budget != NULL ? BUDGET_POLL_MS : PROGRESS_MS;
    uint64_t now_ms, end_ms = clock_boot_ms() + p->limit_ms;

    while ((now_ms = clock_boot_ms()) < end_ms) {
        announce_progress_if_due(progress);
        if (spawn_wait(s, (uint32_t)MIN(step_ms, end_ms - now_ms)))
            return true;
        if (p->within_budget != NULL && driver_budget_ends_before(p->within_budget, end_ms))
            return false;
    }
    return true;
}

/* The wait for a CPU may extend the time limit, but only while the lease lasts: afterwards the rest
 * of the TerminateBudget is planned in real time. Returns false if the program must be killed. */
static bool wait_while_lease_lasts(struct spawn *s, struct progress *progress)
{
    while (holds_lease_expiry_ms(GUARDIAN_DRIVER_HOLDS) == 0) {
        if (spawn_wait(s, BUDGET_POLL_MS))
            return true;
        announce_progress_if_due(progress);
    }
    return spawn_poll(s, 0);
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
    const struct spawn_plan plan = {
        .argv = p->argv,
        .prepare = prepare_program,
        .data = (void *)(uintptr_t)p,
        .group = shares_group ? SPAWN_SAME_GROUP : SPAWN_OWN_GROUP,
        /* A replacement driver process must not find this program still running. */
        .parent_death_signal = SIGKILL,
        .limit_ms = p->limit_ms,
        /* Without a guardian, the parent's own limit for the driver counts real time. */
        .excuses_cpu_wait = !shares_group};
    struct progress progress = {.text = p->progress, .end_ms = driver_clock_ms() + p->limit_ms};
    off_t log_from = program_log_size();
    struct spawn s;

    *ret = (struct program_result){.error = spawn_start(&s, &plan), .status = -1};
    if (ret->error != 0)
        return;
    ret->overtaken = !wait_within_budget(p, &s, &progress);
    ret->timed_out = ret->overtaken || !wait_while_lease_lasts(&s, &progress) || s.timed_out;
    spawn_stop(&s);
    holds_record_program(GUARDIAN_DRIVER_HOLDS, 0);
    ret->error = s.error;
    ret->status = s.error == 0 ? s.status : -1;
    ret->signal = s.signal;
    program_read_log(log_from, ret->tail);
    if (ret->status != 0 && !ret->timed_out)
        ret->flaw = script_flaw(p->argv[0]);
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
