#include "resources/run/exec.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/close_range.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "resources/run/cgroup.h"
#include "resources/run/guardian_link.h"
#include "resources/run/realtime.h"
#include "resources/run/self.h"

static void child_fail(int report, enum guardian_stage stage)
{
    int words[2] = {(int)stage, errno};

    if (report >= 0 && write(report, words, sizeof words) > 0)
        _exit(127);
    /* READY, STOP and CHECK have no pipe to report to: write to their output. */
    dprintf(2, "holdfast: cannot %s: %s\n",
            stage == STAGE_DIRECTORY ? "change to the working directory"
            : stage == STAGE_USER    ? "become the user"
                                     : "run the program",
            strerror(errno));
    _exit(127);
}

/* exec() removes signal handlers, but ignored signals stay ignored. The service must
 * start as from a shell. */
static void child_reset_signals(void)
{
    sigset_t none;

    for (int s = 1; s < NSIG; s++)
        signal(s, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

/* Take away the capabilities that a monitor without root was given for locked memory and real-time
 * priority. Other ambient capabilities stay: an administrator meant the services to have them. */
static void child_drop_ambient(void)
{
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_LOWER, CAP_IPC_LOCK, 0, 0);
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_LOWER, CAP_SYS_NICE, 0, 0);
}

bool exec_become_user(const char *user)
{
    const struct passwd *account;

    errno = 0;
    account = getpwnam(user);
    if (account == NULL) {
        if (errno == 0)
            errno = ENOENT;
        return false;
    }
    /* Without root, a process can only stay the user that it is. */
    bool is_already = account->pw_uid == geteuid() && geteuid() != 0;
    if (!is_already && (initgroups(account->pw_name, account->pw_gid) != 0 ||
                        setgid(account->pw_gid) != 0 || setuid(account->pw_uid) != 0))
        return false;
    setenv("USER", account->pw_name, 1);
    setenv("LOGNAME", account->pw_name, 1);
    setenv("HOME", account->pw_dir, 1);
    return true;
}

/* Replace the whole environment. Comes before getpwnam(), which may read it. */
static void child_set_environment(const char *const *environment)
{
    clearenv();
    for (; *environment != NULL; environment++)
        putenv((char *)(uintptr_t)*environment);
}

/* Set HOLDFAST_PID to the service's main process for the other commands; leave it out
 * once that has ended. */
static void child_tell_main(pid_t main)
{
    static char entry[32];

    snprintf(entry, sizeof entry, "HOLDFAST_PID=%d", (int)main);
    if (main != 0)
        putenv(entry);
}

static void child_run_driver(const struct exec_order *o)
{
    const char *program = o->plan->commands[o->command];
    /* Any of the three may have the number that another one is to get: move them away first. */
    int report = fcntl(o->report, F_DUPFD_CLOEXEC, GUARDIAN_DRIVER_HOLDS + 1);
    int link = fcntl(o->plan->driver->link_fd, F_DUPFD_CLOEXEC, GUARDIAN_DRIVER_HOLDS + 1);
    int holds = fcntl(o->plan->driver->holds_fd, F_DUPFD_CLOEXEC, GUARDIAN_DRIVER_HOLDS + 1);

    dup2(link, GUARDIAN_DRIVER_LINK);
    dup2(holds, GUARDIAN_DRIVER_HOLDS);
    execl(program, program, o->command == GUARDIAN_MAIN ? "serve" : "clean-up", o->plan->name,
          (char *)NULL);
    child_fail(report, STAGE_SHELL);
}

_Noreturn void exec_command(const struct exec_order *o)
{
    const struct guardian_plan *plan = o->plan;
    int null = open("/dev/null", O_RDONLY | O_CLOEXEC);

    setsid();
    realtime_leave();
    self_spare_no_more();
    self_open_many_no_more();
    if (o->in_cgroup)
        cgroup_enter(plan->cgroup);
    dup2(null, 0);
    dup2(o->log, 1);
    dup2(o->log, 2);
    umask(022);
    child_set_environment(plan->environment);
    child_tell_main(o->main);
    if (plan->user != NULL && !exec_become_user(plan->user))
        child_fail(o->report, STAGE_USER);
    if (chdir(plan->directory) != 0)
        child_fail(o->report, STAGE_DIRECTORY);
    /* If guardian and monitor are both killed, the kernel still ends at least this process. Set
     * this after the change of user, which resets the setting. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != o->guardian)
        _exit(127);
    close_range(3, ~0u, CLOSE_RANGE_CLOEXEC);
    child_reset_signals();
    child_drop_ambient();
    if (plan->driver != NULL)
        child_run_driver(o);
    execl("/bin/sh", "sh", "-c", plan->commands[o->command], (char *)NULL);
    child_fail(o->report, STAGE_SHELL);
    _exit(127);
}
