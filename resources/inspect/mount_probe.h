/* Finds out whether a file system answers, without hanging if it does not. Blocks for at most a few
 * seconds. For short-lived processes with one thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_MOUNT_PROBE_H
#define HOLDFAST_RESOURCES_INSPECT_MOUNT_PROBE_H

#include "resources/guardian/cleanup/mount_table.h"

/* Return whether the file system `m` answers a request, even with an error. A lock file is kept in
 * `dir`. */
bool mount_responds(const struct mount_entry *m, const char *dir);

#endif
