/* Remembers, until the next boot, the daemons that the cluster stopped managing but left running.
 * The monitor process would otherwise kill them as leftovers. Usable in any process. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_RELEASED_DAEMONS_H
#define HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_RELEASED_DAEMONS_H

#include <sys/types.h>

void exempt_daemon_from_kill(pid_t pid);
/* Return whether the process or an ancestor was passed to exempt_daemon_from_kill(). */
bool is_released_daemon_process(pid_t pid);

#endif
