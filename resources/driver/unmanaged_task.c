#include "resources/driver/unmanaged_task.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "resources/driver/confinement.h"
#include "resources/driver/private.h"
#include "resources/guardian/cleanup/mount_table.h"

enum { LOCAL_VIEW = CONFINE_READ_ONLY | CONFINE_TO_HOST };

struct task {
    struct driver *d;
    const struct driver_ops *ops;
    unsigned view; /* The confinement in which the check has found the service. */
};

/* The result of a probe or a stop. */
struct step {
    enum presence presence;
    enum driver_outcome outcome;
    char text[DRIVER_TEXT_BYTES];
    struct guarded_calls calls;
    bool has_run;
};

struct verdict {
    const char *word, *clause;
};

static void call_probe(void *result, void *data)
{
    const struct task *t = data;
    struct step *s = result;

    s->outcome = t->ops->probe(t->d, &s->presence);
    snprintf(s->text, sizeof s->text, "%s", driver_public_answer(t->d));
}

static void call_stop(void *result, void *data)
{
    const struct task *t = data;
    struct step *s = result;

    s->outcome = t->ops->stop_unmanaged(t->d);
    snprintf(s->text, sizeof s->text, "%s", driver_public_answer(t->d));
}

static struct step run_step(struct task *t, void (*work)(void *, void *), unsigned flags)
{
    struct guarded_calls calls = {0};
    struct step s = {0};
    /* The agent Filesystem names its mount point so. */
    const struct confinement c = {
        flags, t->d->dir, value_text(t->d->properties, "directory"), work, t, &s, sizeof s};
    int error = confinement_run(&c, &calls);

    if (error != 0) {
        s = (struct step){.outcome = DRIVER_FAILED};
        snprintf(s.text, sizeof s.text, "this node cannot isolate the service's check: %s",
                 strerror(error));
    }
    s.calls = calls;
    s.has_run = error == 0;
    return s;
}

static bool sees_service(const struct step *s)
{
    return s->presence == PRESENCE_RUNNING || s->presence == PRESENCE_PROMOTED;
}

static struct verdict describe_absence(struct task *t, const struct step *s)
{
    if (s->presence == PRESENCE_STOPPED)
        return (struct verdict){UNMANAGED_ABSENT, ""};
    return (struct verdict){UNMANAGED_UNKNOWN, arena_strdup(&t->d->arena, s->text)};
}

static struct verdict find_local_instance(struct task *t)
{
    unsigned hidden = CONFINE_HIDE_PROCESSES | CONFINE_HIDE_STATE;
    struct step s = run_step(t, call_probe, t->view);

    if (!sees_service(&s) && s.calls.has_refused_host) {
        t->view = CONFINE_READ_ONLY;
        hidden = CONFINE_HIDE_PROCESSES;
        s = run_step(t, call_probe, t->view);
    }
    if (!sees_service(&s))
        return describe_absence(t, &s);
    s = run_step(t, call_probe, t->view | hidden);
    if (!s.has_run)
        return describe_absence(t, &s);
    if (sees_service(&s))
        return (struct verdict){UNMANAGED_UNKNOWN,
                                t->view == LOCAL_VIEW
                                    ? "its check succeeds even if nothing runs on this node"
                                    : "its check asks another host"};
    s = run_step(t, call_probe, t->view | CONFINE_HIDE_CLUSTER);
    if (!sees_service(&s))
        return describe_absence(t, &s);
    /* A signal can interrupt a watched open(), so the answer of this run does not count. */
    s = run_step(t, call_probe, t->view | CONFINE_HIDE_CLUSTER | CONFINE_WATCH_PID_FILES);
    if (s.calls.has_opened_stale_pid_file)
        return (struct verdict){
            UNMANAGED_UNKNOWN,
            "its check reads a PID file that is older than the process it names"};
    return (struct verdict){UNMANAGED_FOUND, ""};
}

/* A graceful stop would flush the service's caches into a file system that two nodes have mounted.
 */
static const char *find_mounted_group_storage(struct driver *d)
{
    struct mount_table t;

    if (!mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &t))
        return "an unknown directory";
    VALUE_EACH (point, value_get(d->question, "mounts")) {
        char real[PATH_MAX];
        const struct mount_entry *m = point->type == VALUE_STR && realpath(point->str, real) != NULL
                                          ? mount_table_at(&t, real)
                                          : NULL;

        if (m != NULL && !m->read_only && !mount_is_shared_storage(m))
            return point->str;
    }
    return NULL;
}

static struct verdict stop_instance(struct task *t)
{
    struct arena *a = &t->d->arena;
    const char *mounted = find_mounted_group_storage(t->d);
    struct step stop = {0};

    if (t->ops->stop_unmanaged == NULL)
        return (struct verdict){UNMANAGED_SPARED, "a stop could damage its data"};
    if (mounted != NULL)
        return (struct verdict){
            UNMANAGED_SPARED,
            arena_printf(a, "a stop could write to the group's file system at %s", mounted)};
    if (t->ops->runs_foreign_code)
        stop = run_step(t, call_stop, CONFINE_TO_HOST | CONFINE_HIDE_CLUSTER);
    else
        call_stop(&stop, t);
    if (stop.outcome == DRIVER_STAYS_ONLINE)
        return (struct verdict){UNMANAGED_SPARED, arena_strdup(a, stop.text)};
    if (!t->ops->runs_foreign_code)
        return (struct verdict){stop.outcome == DRIVER_DONE ? UNMANAGED_STOPPED
                                                            : UNMANAGED_SURVIVES,
                                arena_strdup(a, stop.text)};
    const struct step after = run_step(t, call_probe, t->view | CONFINE_HIDE_CLUSTER);

    if (!sees_service(&after) &&
        (stop.outcome == DRIVER_DONE || after.presence == PRESENCE_STOPPED))
        return (struct verdict){UNMANAGED_STOPPED, arena_strdup(a, stop.calls.unit)};
    return (struct verdict){UNMANAGED_SURVIVES, stop.outcome != DRIVER_DONE
                                                    ? arena_strdup(a, stop.text)
                                                    : "its check still succeeds after the stop"};
}

int run_unmanaged_task(struct driver *d, const struct driver_ops *ops)
{
    struct task t = {d, ops, LOCAL_VIEW};
    struct verdict v = {UNMANAGED_FOUND, ""}; /* Other types were found by the daemon's search. */
    int to_daemon = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
    int output = memfd_create("output", MFD_CLOEXEC);

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if ((uint64_t)getppid() != value_number(d->question, "daemon") || to_daemon < 0 || output < 0 ||
        dup2(output, STDOUT_FILENO) < 0 || dup2(output, STDERR_FILENO) < 0)
        return 2;
    if (ops->runs_foreign_code)
        v = find_local_instance(&t);
    if (strcmp(v.word, UNMANAGED_FOUND) == 0 && value_is_true(d->question, "stops"))
        v = stop_instance(&t);
    dprintf(to_daemon, "%s %s\n", v.word, v.clause);
    return 0;
}
