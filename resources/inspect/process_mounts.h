/* Relates the mounts that a process sees, as in a container, to those of its node. Pure. */
#ifndef HOLDFAST_RESOURCES_INSPECT_PROCESS_MOUNTS_H
#define HOLDFAST_RESOURCES_INSPECT_PROCESS_MOUNTS_H

#include "resources/guardian/cleanup/mount_table.h"

/* Replace the directory `from` at the beginning of `path` by `to`. */
const char *path_rebase(const char *path, const char *from, const char *to, struct arena *a);
/* Get where the node sees the directory that a process has mounted as `m`; null if nowhere. */
const char *process_mount_on_node(const struct mount_entry *m, const struct mount_table *node,
                                  struct arena *a);
bool process_has_own_root(const struct mount_table *process, const struct mount_table *node);

#endif
