/* Starts the processes of a guardian's service. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "resources/run/cgroup.h"
#include "resources/run/exec.h"
#include "resources/run/log_name.h"
#include "resources/run/log_owner.h"
#include "resources/run/pid_namespace.h"
#include "resources/run/warden.h"

int warden_open_log(const struct guardian_plan *plan)
{
    const char *path = plan->log_path;
    struct arena a = {0};

    int folder = -1;
    if (plan->log_folder != NULL) {
        mkdir(plan->log_folder, 0750); /* If this fails, opening the file reports it. */
        folder = open(plan->log_folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        flock(folder, LOCK_EX); /* Lets only one service at a time choose a name. */
        path = log_name(&a, plan->log_folder, plan->name);
        log_take(path, plan->id);
    }
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    int errnum = errno;
    if (folder >= 0)
        close(folder);
    arena_release(&a);
    errno = errnum;
    return fd;
}

/* Fork a process for `command`. Do not use fork(): it runs the handler that libuv registered with
 * pthread_atfork(), and that handler closes descriptors whose numbers are in use for other things
 * here. */
static pid_t spawn(const struct warden *w, enum guardian_command command, int report)
{
    const struct exec_order order = {.plan = w->plan,
                                     .command = command,
                                     .log = w->log,
                                     .report = report,
                                     .in_cgroup = w->in_cgroup,
                                     .guardian = getpid(),
                                     .main = w->main};
    /* Only the main process needs the same process id inside and outside the namespace. */
    pid_t pid =
        w->space != NULL && command == GUARDIAN_MAIN ? pid_namespace_fork(w->space) : _Fork();

    if (pid == 0)
        exec_command(&order);
    return pid;
}

void warden_start_main(struct warden *w)
{
    int report[2];

    if (w->plan->cgroup != NULL)
        w->in_cgroup = cgroup_make(w->plan->cgroup);
    if (pipe2(report, O_CLOEXEC) != 0) {
        warden_tell(w, GUARDIAN_NOT_STARTED, STAGE_FORK, errno);
        w->killing = true;
        return;
    }
    w->main = spawn(w, GUARDIAN_MAIN, report[1]);
    close(report[1]);
    w->exec = report[0];
    if (w->main > 0) {
        w->main_group = w->main;
        return;
    }
    warden_tell(w, GUARDIAN_NOT_STARTED, STAGE_FORK, errno);
    w->main = 0;
    close(w->exec);
    w->exec = -1;
    w->killing = true;
}

void warden_main_told(struct warden *w)
{
    int words[2];
    ssize_t n = read(w->exec, words, sizeof words);

    close(w->exec);
    w->exec = -1;
    if (n == 0) {
        warden_tell(w, GUARDIAN_STARTED, w->main_group, 0);
        if (w->terminated)
            kill(-w->main_group, SIGTERM);
        return;
    }
    if (n != sizeof words) {
        words[0] = STAGE_FORK;
        words[1] = EIO;
    }
    warden_tell(w, GUARDIAN_NOT_STARTED, words[0], words[1]);
    w->killing = w->at_once = true;
}

void warden_run_beside(struct warden *w, enum guardian_command command)
{
    pid_t pid;

    if (w->beside[command] != 0 || w->plan->commands[command] == NULL)
        return;
    w->stop_ran |= command == GUARDIAN_STOP;
    pid = spawn(w, command, -1);
    if (pid > 0)
        w->beside[command] = pid;
    else
        warden_tell(w, GUARDIAN_RAN, 127 << 8, (int)command);
}
