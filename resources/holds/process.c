#include "resources/holds/process.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/pidfd.h"
#include "resources/os/cgroup.h"

/* Get when the process began, in ticks since the boot; false with ESRCH if it is gone. */
static bool start_ticks(pid_t pid, uint64_t *ret)
{
    enum { BLANKS_BEFORE_START = 20 }; /* Counted from the end of the name: proc(5). */
    char path[32], text[1024];
    const char *at;

    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    if (file_read_start(path, text, sizeof text) < 0) {
        errno = errno == ENOENT ? ESRCH : errno;
        return false;
    }
    at = strrchr(text, ')');
    for (unsigned i = 0; at != NULL && i < BLANKS_BEFORE_START; i++)
        at = strchr(at + 1, ' ');
    if (at == NULL) {
        errno = ESRCH;
        return false;
    }
    *ret = strtoull(at, NULL, 10);
    return true;
}

bool hold_process_init(struct hold *ret, pid_t pid)
{
    memset(ret, 0, sizeof *ret);
    ret->kind = HOLD_PROCESS;
    ret->process.pid = pid;
    return pid > 1 && start_ticks(pid, &ret->process.start_ticks);
}

/* Open first and compare afterwards: the descriptor then stays with the process that was
 * compared. */
int hold_process_open(const struct hold *hold)
{
    int fd = pidfd_of(hold->process.pid), error = ESRCH;
    uint64_t ticks;

    if (fd < 0) {
        if (errno == EINVAL || errno == ENOENT) /* A thread has that id now. */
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

bool hold_process_end(const struct hold *hold)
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

bool hold_cgroup_end(const struct hold *hold)
{
    char path[HOLD_PATH_BYTES + 32], events[256];

    cgroup_kill(hold->path);
    snprintf(path, sizeof path, "%s/cgroup.events", hold->path);
    if (file_read_start(path, events, sizeof events) < 0)
        return errno == ENOENT || errno == ENODEV;
    return strstr(events, "populated 0") != NULL;
}
