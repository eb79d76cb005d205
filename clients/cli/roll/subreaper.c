#include "clients/cli/roll/subreaper.h"

#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/tree.h"
#include "clients/common/request.h"

enum { GRACE_MS = 5000, POLL_MS = 20, STATUS_NOT_RUN = 127, STATUS_SIGNALLED = 128 };

int shell_exit_status(int status)
{
    return WIFEXITED(status) ? WEXITSTATUS(status) : STATUS_SIGNALLED + WTERMSIG(status);
}

/* Reap the children that have exited, and return whether any is left. */
static bool reap_children(pid_t command, int *ret_status)
{
    int status;
    pid_t pid;

    while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
        if (pid == command)
            *ret_status = shell_exit_status(status);
    return pid == 0;
}

static void terminate_descendants(void)
{
    uint64_t begun_ms = clock_boot_ms();
    struct tree tree = {0};
    int unused;

    tree_collect(&tree, getpid(), NULL, 0);
    for (size_t i = 0; i < tree.count; i++)
        if (tree.processes[i].below)
            kill(tree.processes[i].pid, SIGTERM);
    while (reap_children(0, &unused) && clock_boot_ms() - begun_ms < SUBREAPER_STOP_MS) {
        if (clock_boot_ms() - begun_ms >= GRACE_MS)
            tree_kill(&tree, getpid(), NULL, 0);
        sleep_ms(POLL_MS);
    }
    tree_release(&tree);
}

static void die_with_parent(pid_t parent)
{
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent)
        _exit(STATUS_NOT_RUN);
}

_Noreturn void subreaper_run(pid_t parent, const sigset_t *signals, const char *program,
                             char *const words[])
{
    sigset_t awaited = *signals;
    pid_t subreaper = getpid();
    int status = -1;

    sigaddset(&awaited, SIGTERM);
    sigaddset(&awaited, SIGCHLD);
    sigprocmask(SIG_BLOCK, &awaited, NULL);
    die_with_parent(parent);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    pid_t command = fork();
    if (command == 0) {
        die_with_parent(subreaper);
        sigprocmask(SIG_UNBLOCK, &awaited, NULL);
        execvp(program, words);
    }
    if (command <= 0) {
        perror(program);
        _exit(STATUS_NOT_RUN);
    }
    while (status < 0) {
        int caught = sigwaitinfo(&awaited, NULL);

        if (caught > 0 && caught != SIGCHLD) {
            terminate_descendants();
            _exit(STATUS_SIGNALLED + caught);
        }
        reap_children(command, &status);
    }
    _exit(status);
}
