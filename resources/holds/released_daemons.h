/* Remembers, until the next boot, the daemons that were released from the cluster while running.
 * The monitor process would otherwise kill them as leftovers. Any process. */
#ifndef HOLDFAST_RESOURCES_HOLDS_RELEASED_DAEMONS_H
#define HOLDFAST_RESOURCES_HOLDS_RELEASED_DAEMONS_H

#include <stdbool.h>
#include <sys/types.h>

void exempt_daemon_from_kill(pid_t pid);
/* Return whether the process, or one of its ancestors, was recorded as released. */
bool is_released_daemon_process(pid_t pid);

#endif
