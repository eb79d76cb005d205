#include "resources/guardian/cleanup/process.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/pidfd.h"
#include "base/os/process.h"
#include "resources/os/cgroup.h"

static bool start_ticks(pid_t pid, uint64_t *ret)
{
    struct process_stat stat;

    if (!process_stat(pid, &stat))
        return false;
    *ret = stat.start_ticks;
    return true;
}

bool hold_process_init(struct hold *ret, pid_t pid)
{
    memset(ret, 0, sizeof *ret);
    ret->kind = HOLD_PROCESS;
    ret->process.pid = pid;
    return pid > 1 && start_ticks(pid, &ret->process.start_ticks);
}

/* Open the pidfd first and compare the start time afterwards, so that the pid cannot be reused. */
int hold_process_open(const struct hold *hold)
{
    int fd = pidfd_of(hold->process.pid), error = ESRCH;
    uint64_t ticks;

    if (fd < 0) {
        if (errno == EINVAL || errno == ENOENT) /* The PID was reused for a thread. */
            errno = ESRCH;
        return -1;
    }
    if (!start_ticks(hold->process.pid, &ticks))
        error = errno;
    else if (ticks == hold->process.start_ticks)
        return fd;
    close(fd);
    errno = error;
    return -1;
}

bool hold_process_kill(const struct hold *hold)
{
    struct pollfd process = {.fd = hold_process_open(hold), .events = POLLIN};
    bool ended;

    if (process.fd < 0)
        return errno == ESRCH;
    pidfd_kill(process.fd, SIGKILL);
    ended = poll(&process, 1, 0) == 1;
    close(process.fd);
    return ended;
}

bool hold_cgroup_kill(const struct hold *hold)
{
    char path[HOLD_PATH_BYTES + 32], events[256];

    cgroup_kill(hold->path);
    snprintf(path, sizeof path, "%s/cgroup.events", hold->path);
    if (file_read_prefix(path, events, sizeof events) < 0)
        return errno == ENOENT || errno == ENODEV;
    return strstr(events, "populated 0") != NULL;
}
