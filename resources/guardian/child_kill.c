/* Reaps and kills the processes of a guardian's service. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/tree.h"
#include "resources/guardian/child.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/guardian/cleanup/released_daemons.h"
#include "resources/os/cgroup.h"
#include "resources/os/realtime.h"

/* The guardian skips its scan of /proc while killed processes keep dying, but only this many times:
 * the processes of a service that keeps forking never stop dying. */
enum { KILL_ROUNDS_BLIND = 8 };

void child_kill_helper_command(const struct child *w, enum guardian_command command)
{
    if (w->beside[command] != 0) {
        kill(-w->beside[command], SIGKILL);
        kill(w->beside[command], SIGKILL); /* The command may have no process group yet. */
    }
}

/* Stop the processes left after the main process's graceful exit, except the stop command. Kill
 * health checks, which may never exit on their own. Other processes get SIGTERM, but never twice:
 * many programs treat a second SIGTERM as a request to hurry. */
static void terminate_remaining_processes(const struct child *w)
{
    struct tree tree = {0};

    child_kill_helper_command(w, GUARDIAN_CHECK);
    tree_collect(&tree, getpid(), NULL, 0);
    for (size_t i = 0; i < tree.count; i++) {
        const struct tree_process *p = &tree.processes[i];
        bool signalled = (w->terminated && p->group == w->main_group) ||
                         (w->beside[GUARDIAN_STOP] != 0 && p->group == w->beside[GUARDIAN_STOP]);
        if (p->below && !signalled)
            kill(p->pid, SIGTERM);
    }
    tree_release(&tree);
}

static bool is_shell(pid_t pid)
{
    char path[32], name[8];

    snprintf(path, sizeof path, "/proc/%d/comm", (int)pid);
    return file_read_prefix(path, name, sizeof name) > 0 && strcmp(name, "sh\n") == 0;
}

/* Get the only child of `pid` if that is still the shell, as with a command line without `exec`;
 * else 0. The shell dies of the stop signal at once, so its status says nothing about the stop. */
static pid_t find_shell_child(pid_t pid)
{
    struct tree tree = {0};
    unsigned count = 0;
    pid_t child = 0;

    if (is_shell(pid))
        tree_collect(&tree, pid, NULL, 0);
    for (size_t i = 0; i < tree.count; i++) {
        if (tree.processes[i].parent != pid)
            continue;
        child = tree.processes[i].pid;
        count++;
    }
    tree_release(&tree);
    return count == 1 ? child : 0;
}

void child_send_stop_signal(struct child *w)
{
    if (w->remains) {
        w->remains = false;
        terminate_remaining_processes(w);
        return;
    }
    w->terminated = true;
    /* Before the main process runs the shell, it may have no group yet, and the signal would be
     * lost: child_read_exec_result() sends it later. */
    if (w->main == 0 || w->exec >= 0)
        return;
    w->behind_shell = find_shell_child(w->main);
    kill(-w->main_group, w->plan->stop_signal != 0 ? w->plan->stop_signal : SIGTERM);
}

static void on_main_exited(struct child *w, int status)
{
    if (w->exec >= 0)
        child_read_exec_result(w);
    w->main = 0;
    child_read_sd_notify(w, true);
    child_report_limit_hits(w);
    child_send_event(w, GUARDIAN_EXITED, status, 0);
    if (w->plan->driver != NULL)
        return; /* The monitor process decides whether to restart the driver. */
    if (w->stopping && !w->killing)
        terminate_remaining_processes(w);
    else if (w->plan->one_shot && status == 0)
        w->remains = true;
    else
        w->killing = true;
}

static void on_child_exited(struct child *w, pid_t pid, int status)
{
    if (pid == w->main) {
        on_main_exited(w, status);
        return;
    }
    if (pid == w->behind_shell) {
        w->behind_shell = 0;
        child_send_event(w, GUARDIAN_BEHIND_SHELL, status, 0);
    }
    for (unsigned i = 0; i < GUARDIAN_COMMAND_COUNT; i++) {
        if (w->beside[i] != pid)
            continue;
        w->beside[i] = 0;
        child_report_command_exit(w, (enum guardian_command)i, status);
        if (i == GUARDIAN_STOP)
            w->is_undone = status == 0;
        if (i == GUARDIAN_STOP && w->remains && status == 0)
            child_send_stop_signal(w);
        else if (i == GUARDIAN_STOP && w->remains)
            w->killing = true; /* Kill everything, then retry the stop command. */
    }
}

static bool must_kill_process_group(const struct child *w, const siginfo_t *end)
{
    if (w->plan->one_shot && end->si_code == CLD_EXITED && end->si_status == 0)
        return false;
    return !w->stopping || w->plan->driver != NULL;
}

bool child_reap(struct child *w)
{
    for (;;) {
        siginfo_t info = {0};
        int status;

        if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0) {
            if (errno == EINTR)
                continue;
            return false;
        }
        if (info.si_pid == 0)
            return true;
        /* Until the main process is reaped, its process group id cannot be reused. */
        if (info.si_pid == w->main && must_kill_process_group(w, &info))
            kill(-w->main_group, SIGKILL);
        if (info.si_pid == w->main && w->plan->driver != NULL)
            holds_kill_program(w->plan->driver->holds_fd);
        if (waitpid(info.si_pid, &status, __WALL) == info.si_pid)
            on_child_exited(w, info.si_pid, status);
    }
}

bool child_wait_for_sigchld(int timeout_ms)
{
    struct timespec limit = {timeout_ms / 1000, timeout_ms % 1000 * 1000000L};
    sigset_t set;

    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    return sigtimedwait(&set, NULL, &limit) > 0;
}

void child_kill_known_process_groups(const struct child *w)
{
    if (w->main != 0) {
        kill(-w->main_group, SIGKILL);
        kill(w->main, SIGKILL); /* The main process may have no process group yet. */
        realtime_hasten(w->main);
    }
    for (unsigned i = 0; i < GUARDIAN_COMMAND_COUNT; i++)
        child_kill_helper_command(w, (enum guardian_command)i);
    if (w->cgroup != NULL)
        cgroup_kill(w->cgroup);
    cgroup_limits_lift_cpu(&w->limits);
    /* Release addresses, mounts and the like now: the killed driver may hang in the kernel. */
    if (w->plan->driver != NULL)
        holds_run_all_cleanups(w->plan->driver->holds_fd, false);
}

void child_kill_everything(struct child *w)
{
    struct tree tree = {0};
    unsigned blind = 0;
    int wait_ms = KILL_ROUND_MS;
    /* If the main process was reaped, child_kill_known_process_groups() spares its group, whose
     * number may belong to another group now. So look for processes at once. */
    bool must_scan = w->main == 0;

    child_kill_known_process_groups(w);
    while (child_reap(w)) {
        if (!must_scan && child_wait_for_sigchld(wait_ms) && ++blind < KILL_ROUNDS_BLIND)
            continue;
        must_scan = false;
        blind = 0;
        tree_kill(&tree, getpid(), NULL, 0);
        if (w->cgroup != NULL)
            cgroup_kill(w->cgroup);
        /* The driver may have added an address or mount just before it died. Release that now,
         * without waiting for the remaining processes, which may never die. */
        if (w->plan->driver != NULL)
            holds_run_all_cleanups(w->plan->driver->holds_fd, false);
        wait_ms = wait_ms * 2 > KILL_ROUND_MS_MAX ? KILL_ROUND_MS_MAX : wait_ms * 2;
    }
    tree_release(&tree);
}

void child_leave_service_running(struct child *w)
{
    struct tree tree = {0};

    if (w->main != 0)
        kill(w->main, SIGKILL);
    for (unsigned i = 0; i < GUARDIAN_COMMAND_COUNT; i++)
        child_kill_helper_command(w, (enum guardian_command)i);
    while (child_reap(w) && w->main != 0)
        child_wait_for_sigchld(KILL_ROUND_MS);
    tree_collect(&tree, getpid(), NULL, 0);
    for (size_t i = 0; i < tree.count; i++)
        if (tree.processes[i].parent == getpid())
            exempt_daemon_from_kill(tree.processes[i].pid);
    tree_release(&tree);
    /* Move the released service out of its cgroup, or the next monitor process would kill it. */
    if (w->cgroup != NULL)
        cgroup_dissolve(w->cgroup);
}
