#include "base/os/pidfd.h"

#include <stddef.h>
#include <sys/syscall.h>
#include <unistd.h>

int pidfd_of(pid_t pid)
{
    return (int)syscall(SYS_pidfd_open, pid, 0U);
}

int pidfd_copy_fd(int pidfd, int target)
{
    return (int)syscall(SYS_pidfd_getfd, pidfd, target, 0U);
}

int pidfd_kill(int pidfd, int signal)
{
    return (int)syscall(SYS_pidfd_send_signal, pidfd, signal, NULL, 0U);
}
