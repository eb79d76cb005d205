/* Remembers, until the next boot, the daemons that were released from the cluster while running.
 * They still look like leftovers of Holdfast, which the monitor kills. Any process. */
#ifndef HOLDFAST_RESOURCES_HOLDS_RELEASED_DAEMONS_H
#define HOLDFAST_RESOURCES_HOLDS_RELEASED_DAEMONS_H

#include <stdbool.h>
#include <sys/types.h>

void released_record_daemon(pid_t pid);
/* Return whether the process, or one of its ancestors, was recorded as released. */
bool released_includes_process(pid_t pid);

#endif
