/* Freezes and thaws a guardian's service (resources/monitor/suspension.h).
 *
 * Invariant: a guardian sleeps without a lease only while its service is frozen or being stopped.
 * No other process freezes or thaws the service, so a late thaw cannot undo a newer freeze. An
 * order to thaw may be old, so the guardian checks the lease before it obeys, and again before it
 * sleeps. tests/model/suspension.pml checks this. */
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/tree.h"
#include "resources/guardian/child.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/guardian/lease_end.h"
#include "resources/guardian/successor.h"

enum {
    /* How long a process may stay in a system call (running no user code) during a freeze. */
    CONFIRM_MS = 500,
    CONFIRM_POLL_MS = 10,
    /* Delay prevent_thaw_of_cgroups() by this many polls: it takes the kernel's cgroup lock, which
     * other guardians need to freeze their services. */
    POLLS_BEFORE_SEAL = 2,
    WRAPPER_POLLS = 12, /* Polls for a stopped runuser or the like after a thaw: 40 s in all. */
};

bool child_may_suspend(const struct child *w)
{
    return w->suspension.allowed_ms != 0 && w->suspension.allowed_ms != GUARDIAN_CONTINUES &&
           w->cgroup != NULL && !w->stopping && !w->killing;
}

void child_kill_suspended(struct child *w, const char *why)
{
    struct guardian_message m = {.news = GUARDIAN_ABANDONED};

    w->killing = w->at_once = true;
    child_kill_known_process_groups(w);
    snprintf(m.text, sizeof m.text, "%s", why);
    child_send(w, &m);
}

/* Return whether `pid` is a check or driver that was already killed, and so needs no freezing. */
static bool was_process_killed(const struct child *w, pid_t pid)
{
    for (unsigned i = 0; i < GUARDIAN_COMMAND_COUNT; i++)
        if (w->dropped[i] == pid)
            return true;
    return w->plan->driver != NULL && pid == w->main;
}

/* `su` and `sudo` may move their command into the cgroup of a login session. */
static bool has_processes_outside_cgroup(const struct child *w)
{
    struct tree tree = {0};
    bool found = false;

    sched_yield(); /* Scanning /proc is slow: let other guardians freeze their services first. */
    tree_collect(&tree, getpid(), NULL, 0);
    for (size_t i = 0; i < tree.count && !found; i++) {
        pid_t pid = tree.processes[i].pid;

        found =
            tree.processes[i].below && !was_process_killed(w, pid) && cgroup_lacks(w->cgroup, pid);
    }
    tree_release(&tree);
    return found;
}

static void freeze_service(struct child *w)
{
    enum freeze_result result = cgroup_freeze(w->cgroup);
    struct child_suspension *s = &w->suspension;

    if (w->plan->driver != NULL) {
        result = freeze_worse(result, freeze_cgroups_and_remove_ips(w->plan->driver->holds_fd));
        /* The freeze is incomplete until the killed driver is gone: it may yet add an address. */
        if (w->main != 0 || s->polls < POLLS_BEFORE_SEAL)
            result = freeze_worse(result, FREEZE_PENDING);
        if (s->polls >= POLLS_BEFORE_SEAL && !prevent_thaw_of_cgroups(w->plan->driver->holds_fd))
            result = FREEZE_FAILED;
    }
    if (result == FREEZE_FAILED)
        child_kill_suspended(w, "it could not be frozen");
    else if (has_processes_outside_cgroup(w))
        child_kill_suspended(w,
                             "one of its processes has left its cgroup, and could not be frozen");
    else if (result == FREEZE_PENDING && ++s->polls > CONFIRM_MS / CONFIRM_POLL_MS)
        child_kill_suspended(w, "one of its processes hung in the kernel, and could not be frozen");
    s->next_check_ms = result == FREEZE_PENDING ? clock_boot_ms() + CONFIRM_POLL_MS : 0;
}

static void signal_service(const struct child *w, int signal_number)
{
    if (w->plan->driver != NULL)
        holds_signal_and_remove_ips(w->plan->driver->holds_fd, signal_number);
    else if (w->main != 0)
        kill(-w->main_group, signal_number);
}

static void report_suspension(const struct child *w, enum guardian_news news)
{
    child_send_event(w, news, 0, (int)w->suspension.number);
}

void child_suspend(struct child *w)
{
    struct child_suspension *s = &w->suspension;

    s->limit_ms = s->allowed_ms;
    s->polls = 0;
    s->resumes = false;
    if (w->plan->driver != NULL && w->main != 0)
        kill(w->main, SIGKILL);
    /* The cgroup freezer waits for a kernel-wide lock, which each starting service holds for many
     * milliseconds. SIGSTOP waits for nothing, and bridges that time. */
    signal_service(w, SIGSTOP);
    /* Cancel control commands and health checks: frozen time would count toward their timeouts. */
    for (unsigned i = GUARDIAN_CONTROL; i < GUARDIAN_COMMAND_COUNT; i++)
        child_cancel_command(w, (enum guardian_command)i);
    freeze_service(w);
    if (w->killing)
        return;
    signal_service(w, SIGCONT);
    w->notify.stall_ms = 0;
    s->successor = listen_for_new_instance(w->plan->identity);
    report_suspension(w, GUARDIAN_SUSPENDED);
}

/* Check that the lease is valid, and of the node incarnation that the resume request names. Read
 * the expiry time first, because the monitor process writes it last. */
static bool has_lease_to_resume(const struct child *w)
{
    return !child_lease_has_expired(w) &&
           atomic_load(&w->deadline->incarnation) == w->suspension.incarnation;
}

/* A wrapper such as runuser or nsenter stops itself when it finds that its child was stopped. It
 * gets to that only after the thaw, and would then miss the child's exit and every stop signal. */
static void continue_stopped_wrapper_processes(struct child *w)
{
    struct child_suspension *s = &w->suspension;

    tree_continue_parents(getpid(), w->main_group);
    s->next_check_ms =
        ++s->polls < WRAPPER_POLLS ? clock_boot_ms() + ((uint64_t)CONFIRM_POLL_MS << s->polls) : 0;
}

static void thaw_service(struct child *w)
{
    struct child_suspension *s = &w->suspension;

    s->resumes = false;
    if (!has_lease_to_resume(w)) {
        report_suspension(w, GUARDIAN_SUSPENDED);
        return;
    }
    if (!cgroup_thaw(w->cgroup) ||
        (w->plan->driver != NULL && !thaw_recorded_cgroups(w->plan->driver->holds_fd))) {
        child_kill_suspended(w, "it could not be thawed");
        return;
    }
    close_new_instance_listener(w->plan->identity, s->successor);
    s->successor = -1;
    s->polls = s->limit_ms = 0;
    s->next_check_ms = w->plan->driver == NULL ? clock_boot_ms() + CONFIRM_POLL_MS : 0;
    if (w->plan->watchdog_ms != 0)
        w->notify.stall_ms = clock_boot_ms() + w->plan->watchdog_ms;
    report_suspension(w, GUARDIAN_RESUMED);
}

void child_advance_suspension(struct child *w)
{
    const struct child_suspension *s = &w->suspension;
    bool is_due = s->next_check_ms != 0 && clock_boot_ms() >= s->next_check_ms;

    if (w->killing)
        return;
    if (child_is_suspended(w) && s->resumes && (w->plan->driver == NULL || w->main == 0))
        thaw_service(w);
    else if (is_due && child_is_suspended(w))
        freeze_service(w);
    else if (is_due)
        continue_stopped_wrapper_processes(w);
}

void child_on_suspend_or_resume(struct child *w, const struct guardian_request *r)
{
    struct child_suspension *s = &w->suspension;

    s->number = r->number;
    s->incarnation = r->incarnation;
    s->resumes = r->order == GUARDIAN_RESUME;
    if (child_is_suspended(w) || w->killing)
        return;
    if (s->resumes)
        report_suspension(w, GUARDIAN_RESUMED);
    else if (child_may_suspend(w))
        child_suspend(w);
    else
        child_kill_suspended(w, "it could not be frozen");
}
