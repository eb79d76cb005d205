/* Confirms a freeze thread by thread. Older kernels put threads of their own into the cgroup of a
 * KVM guest. The freezer counts them but never freezes them, so cgroup.events stays at "frozen 0".
 */
#ifndef HOLDFAST_RESOURCES_CGROUP_THREADS_H
#define HOLDFAST_RESOURCES_CGROUP_THREADS_H

#include <stdbool.h>

/* Return whether each thread in the cgroup and below it is frozen, or is a kernel thread. False if
 * that cannot be read. Call it only after the freeze was requested. */
bool cgroup_threads_are_frozen(const char *path);

#endif
