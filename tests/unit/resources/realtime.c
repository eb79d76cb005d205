/* The priority of those who end services. */
#include "resources/os/realtime.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NOT_PERMITTED = 100 };

/* Returns the exit status of a child that runs `work`. */
static int in_child(int (*work)(void))
{
    pid_t pid = fork();
    int status = -1;

    if (pid == 0)
        _exit(work());
    return pid > 0 && waitpid(pid, &status, 0) == pid ? WEXITSTATUS(status) : -1;
}

static int is_favoured(void)
{
    return getpriority(PRIO_PROCESS, 0) < 0;
}

/* Make the kernel refuse real-time priority to this process, as it does in a container. */
static bool refuse_real_time(void)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_sched_setscheduler, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[1])),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, SCHED_RR | SCHED_FIFO, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {.len = sizeof steps / sizeof steps[0], .filter = steps};

    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

/* Returns the number of the step that went wrong. */
static int follow_without_real_time(void)
{
    if (setpriority(PRIO_PROCESS, 0, -1) != 0 || !refuse_real_time())
        return NOT_PERMITTED;
    realtime_follow();
    if (getpriority(PRIO_PROCESS, 0) != PRIO_MIN)
        return 1;
    if (in_child(is_favoured) != 0)
        return 2;
    realtime_end();
    return is_favoured() ? 3 : 0;
}

Test(realtime, the_highest_ordinary_priority_stands_in_and_services_do_not_inherit_it)
{
    int step = in_child(follow_without_real_time);

    if (step == NOT_PERMITTED)
        cr_skip_test("this needs the right to raise priorities, and to filter system calls");
    cr_assert_eq(step, 0, "step %d", step);
}
