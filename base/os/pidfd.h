/* The system calls for process file descriptors, which glibc wraps only from 2.36 on. Each returns
 * -1 and sets errno on failure. New descriptors are close-on-exec. Any thread. */
#ifndef HOLDFAST_BASE_OS_PIDFD_H
#define HOLDFAST_BASE_OS_PIDFD_H

#include <sys/types.h>

/* Get a descriptor for process `pid`: pidfd_open(2). */
int pidfd_of(pid_t pid);
/* Duplicate the descriptor `target` of the process into this one: pidfd_getfd(2). */
int pidfd_copy_fd(int pidfd, int target);
/* Send `signal` to the process, and return 0: pidfd_send_signal(2). */
int pidfd_kill(int pidfd, int signal);

#endif
