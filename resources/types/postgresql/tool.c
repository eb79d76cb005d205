#include "resources/types/postgresql/tool.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/array.h"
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

int tool_spawn(struct instance *in, struct spawn *child, const char *const *argv, int output,
               uint32_t limit_ms, bool is_tool)
{
    const struct spawn_plan plan = {.output = output,
                                    .errors = SPAWN_TO_OUTPUT,
                                    .group = SPAWN_OWN_SESSION,
                                    .limit_ms = limit_ms,
                                    .excuses_cpu_wait = limit_ms != SPAWN_FOREVER};
    const char *path =
        strchr(argv[0], '/') != NULL ? argv[0] : instance_text(in, "%s/%s", in->bin, argv[0]);
    const char *const *words = argv_join(in, ARGV(path), argv + 1);

    if (!spawn_fork(child, &plan))
        return child->error;
    signal(SIGPIPE, SIG_DFL);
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

void tool_start_into(struct instance *in, struct tool *t, const char *const *argv, int output,
                     uint32_t limit_ms)
{
    *t = (struct tool){.is_pending = true, .child.status = -1, .output = output};
    if (output >= 0 && tool_spawn(in, &t->child, argv, output, limit_ms, true) != 0)
        dprintf(output, "error: %s cannot be run: %s\n", argv[0], strerror(t->child.error));
}

void tool_start(struct instance *in, struct tool *t, const char *const *argv)
{
    tool_start_into(in, t, argv, memfd_create("output", MFD_CLOEXEC), SPAWN_FOREVER);
}

bool tool_exited(struct instance *in, struct tool *t, struct tool_result *ret)
{
    char *output = arena_alloc(&in->arena, OUTPUT_BYTES + 1);
    bool has_ended = spawn_poll(&t->child, 0);
    off_t from = MAX(lseek(t->output, 0, SEEK_CUR) - OUTPUT_BYTES, 0);

    ret->output = pread(t->output, output, OUTPUT_BYTES, from) >= 0 ? output : strerror(errno);
    ret->has_succeeded = has_ended && t->is_pending && t->child.status == 0;
    if (has_ended)
        tool_kill(t);
    return has_ended;
}

void tool_kill(struct tool *t)
{
    if (!t->is_pending)
        return;
    account_become_root(true); /* The child may not have changed its user yet. */
    spawn_stop(&t->child);
    account_become_root(false);
    close(t->output);
    t->is_pending = false;
}

struct tool_result tool_run(struct instance *in, const char *const *argv, uint32_t limit_ms)
{
    struct tool_result result;
    struct tool t;

    driver_progress(limit_ms, "%s", argv[0]);
    tool_start_into(in, &t, argv, memfd_create("output", MFD_CLOEXEC), limit_ms);
    account_become_root(true); /* For the kill at the limit, as in tool_kill(). */
    spawn_wait(&t.child, SPAWN_FOREVER);
    account_become_root(false);
    tool_exited(in, &t, &result);
    if (t.child.timed_out)
        result = (struct tool_result){.output = "the program timed out"};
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
