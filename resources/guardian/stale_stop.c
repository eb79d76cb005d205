#include "resources/guardian/stale_stop.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/spawn.h"
#include "resources/guardian/exec.h"
#include "resources/os/environment_file.h"
#include "resources/os/realtime.h"
#include "resources/os/unit_words.h"

static bool is_set(const char *text)
{
    return text != NULL && text[0] != '\0';
}

static void load_environment(const struct stale_stop *s)
{
    char problem[200];

    if (s->environment != NULL)
        clearenv();
    for (const char *const *entry = s->environment; entry != NULL && *entry != NULL; entry++)
        putenv((char *)(uintptr_t)*entry);
    for (const char *const *file = s->environment_files; file != NULL && *file != NULL; file++)
        environment_file_load(*file + (**file == '-'), problem, sizeof problem);
    setenv("HOLDFAST_AFTER_BOOT", "1", 1);
}

static bool become_account(const struct stale_stop *s)
{
    gid_t group = 0;

    if (is_set(s->group) && (!exec_find_group(s->group, &group) || setgid(group) != 0))
        return false;
    return !is_set(s->user) ||
           exec_become_user_and_group(s->user, is_set(s->group) ? &group : NULL);
}

static void redirect_to_log(const char *path)
{
    int log = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);

    dup2(null, STDIN_FILENO);
    dup2(log >= 0 ? log : null, STDOUT_FILENO);
    dup2(STDOUT_FILENO, STDERR_FILENO);
}

struct stop_run {
    const struct stale_stop *stop;
    struct spawn_plan plan;
    struct arena *a;
};

static const char *prepare_stop(void *data)
{
    struct stop_run *r = data;
    const struct stale_stop *s = r->stop;

    if (s->log != NULL)
        redirect_to_log(s->log);
    realtime_leave();
    umask(022);
    load_environment(s);
    if (!become_account(s))
        return "cannot change to its user or group";
    if (chdir(s->directory) != 0)
        return "cannot enter its working directory";
    if (s->expands)
        r->plan.argv = unit_words_expand(s->argv, r->a);
    return NULL;
}

const char *stale_stop_run(const struct stale_stop *s, struct arena *a)
{
    struct stop_run r = {.stop = s, .a = a};
    struct spawn child;

    r.plan = (struct spawn_plan){.argv = s->argv,
                                 .path = s->program,
                                 .prepare = prepare_stop,
                                 .data = &r,
                                 .group = s->shares_group ? SPAWN_SAME_GROUP : SPAWN_OWN_GROUP,
                                 .parent_death_signal = SIGKILL,
                                 .skips_fork_handlers = true, /* This may be a guardian's child. */
                                 .limit_ms = s->timeout_ms,
                                 .excuses_cpu_wait = !s->shares_group};
    spawn_run(&child, &r.plan);
    return spawn_describe_failure(&child, a);
}
