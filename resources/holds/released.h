/* Remembers, until the next boot, the daemons that a guardian has let go of. They still look like
 * leftovers of Holdfast, which the monitor kills. Any process. */
#ifndef HOLDFAST_RESOURCES_HOLDS_RELEASED_H
#define HOLDFAST_RESOURCES_HOLDS_RELEASED_H

#include <stdbool.h>
#include <sys/types.h>

void released_mark(pid_t pid);
/* Return whether the process, or one of its ancestors, was marked. */
bool released_covers(pid_t pid);

#endif
