/* Detects whether this process runs in a container that exits with it. */
#ifndef HOLDFAST_NODE_HOST_IN_CONTAINER_H
#define HOLDFAST_NODE_HOST_IN_CONTAINER_H

#include <sys/types.h>

/* Return whether all other processes in the container exit when `process` exits. They do if
 * `process` is PID 1, or if PID 1 was started only to run `process`: init programs such as tini
 * exit with their child, and the kernel then kills what is left in the container. `proc` is /proc,
 * or another directory for tests. */
bool container_exits_with_process(const char *proc, pid_t process);

#endif
