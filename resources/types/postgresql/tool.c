#include "resources/types/postgresql/tool.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/os/pidfd.h"
#include "resources/guardian/exec.h"
#include "resources/schema/quote.h"

enum { OUTPUT_BYTES = 8192 };

static size_t count_arguments(const char *const *words)
{
    size_t count = 0;

    while (words[count] != NULL)
        count++;
    return count;
}

const char *const *argv_join(struct instance *in, const char *const *first,
                             const char *const *second)
{
    size_t count = count_arguments(first), more = count_arguments(second);
    const char **all = (const char **)arena_alloc(&in->arena, (count + more + 1) * sizeof *all);

    for (size_t i = 0; i < count + more; i++)
        all[i] = i < count ? first[i] : second[i - count];
    return all;
}

pid_t tool_spawn(struct instance *in, const char *const *argv, int output, bool is_tool)
{
    const char *path =
        strchr(argv[0], '/') != NULL ? argv[0] : instance_text(in, "%s/%s", in->bin, argv[0]);
    const char *const *words = argv_join(in, ARGV(path), argv + 1);
    pid_t pid = fork();

    if (pid != 0)
        return pid;
    setsid();
    signal(SIGPIPE, SIG_DFL);
    dup2(output, STDOUT_FILENO);
    dup2(output, STDERR_FILENO);
    account_become_root(true);
    setenv("HOME", account_home(), 1);
    if (is_tool)
        setenv("LC_ALL", "C", 1);
    if (exec_become_user(in->user)) {
        prctl(PR_SET_PDEATHSIG, is_tool ? SIGKILL : 0);
        execv(path, (char *const *)(uintptr_t)words);
    }
    dprintf(STDERR_FILENO, "error: %s cannot be run: %s\n", path, strerror(errno));
    _exit(127);
}

void tool_start(struct instance *in, struct tool *t, const char *const *argv)
{
    t->output = memfd_create("output", MFD_CLOEXEC);
    t->pid = t->output >= 0 ? tool_spawn(in, argv, t->output, true) : -1;
    if (t->pid < 0)
        dprintf(t->output, "error: %s cannot be run: %s\n", argv[0], strerror(errno));
}

bool tool_exited(struct instance *in, struct tool *t, uint32_t wait_ms, struct tool_result *ret)
{
    struct pollfd process = {.fd = t->pid > 0 ? pidfd_of(t->pid) : -1, .events = POLLIN};
    char *output = arena_alloc(&in->arena, OUTPUT_BYTES + 1);
    int status = -1;

    if (process.fd >= 0) {
        poll(&process, 1, (int)wait_ms);
        close(process.fd);
    }
    bool has_ended = t->pid <= 0 || waitpid(t->pid, &status, WNOHANG) != 0;
    off_t from = MAX(lseek(t->output, 0, SEEK_CUR) - OUTPUT_BYTES, 0);

    ret->output = pread(t->output, output, OUTPUT_BYTES, from) >= 0 ? output : strerror(errno);
    ret->has_succeeded = has_ended && status == 0;
    if (has_ended) {
        close(t->output);
        t->pid = 0;
    }
    return has_ended;
}

void tool_kill(struct tool *t)
{
    if (t->pid <= 0)
        return;
    account_become_root(true); /* The child may not have changed its user or process group yet. */
    kill(-t->pid, SIGKILL);
    kill(t->pid, SIGKILL);
    account_become_root(false);
    waitpid(t->pid, NULL, 0);
    close(t->output);
    t->pid = 0;
}

struct tool_result tool_run(struct instance *in, const char *const *argv, uint32_t limit_ms)
{
    struct tool_result result;
    struct tool t;

    driver_progress(limit_ms, "%s", argv[0]);
    tool_start(in, &t, argv);
    if (!tool_exited(in, &t, limit_ms, &result)) {
        tool_kill(&t);
        result.output = "the program timed out";
    }
    return result;
}

const char *tool_error_line(struct instance *in, const char *output)
{
    static const char *const prefixes[] = {"error:", "FATAL:", "PANIC:"};
    const char *last = "the program printed nothing", *error = NULL;

    for (const char *at = output; *at != '\0'; at += strspn(at, "\r\n")) {
        size_t len = strcspn(at, "\r\n");

        last = arena_strndup(&in->arena, at, len);
        /* A server that is failing refuses each login, which is a result and not the cause. */
        bool is_refused_login = strstr(last, "the database system is ") != NULL;

        for (size_t i = 0; i < COUNT(prefixes); i++)
            if (strstr(last, prefixes[i]) != NULL && (error == NULL || !is_refused_login))
                error = strstr(last, prefixes[i]) + strlen(prefixes[i]);
        at += len;
    }
    return quote_private(error != NULL ? error + strspn(error, " ") : last, &in->arena);
}
