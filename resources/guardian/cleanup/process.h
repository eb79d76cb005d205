/* Cleanup records (holds.h) for processes that another daemon has started: one process, or a whole
 * cgroup. Nothing here blocks. Usable in any process. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_PROCESS_H
#define HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_PROCESS_H

#include "resources/guardian/cleanup/holds.h"

/* Fill in a cleanup record for the process `pid`; false if there is no such process. */
bool hold_process_init(struct hold *ret, pid_t pid);
/* Get a descriptor that becomes readable when the process in `hold` has exited (pidfd_open(2)).
 * Returns -1 with ESRCH if the process is gone, or with another errno. */
int hold_process_open(const struct hold *hold);
/* Send SIGKILL. Returns whether the process has exited; it need not have been reaped. */
bool hold_process_kill(const struct hold *hold);

/* Send SIGKILL to all processes in the cgroup at hold->path and below it. Returns whether none is
 * left. A cgroup that does not exist has none. */
bool hold_cgroup_kill(const struct hold *hold);

#endif
