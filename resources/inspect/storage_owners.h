/* Finds the users and groups that own the files on a group's storage. A standby cannot see that
 * storage, so the owner tells it which numbers matter there.
 *
 * A child process searches each file system from the top down, within limits of entries and time.
 * So the caller never holds the mount, and waits only a few seconds for a disk that hangs. A long
 * search is repeated the less often the more it has cost. For processes with one thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_STORAGE_OWNERS_H
#define HOLDFAST_RESOURCES_INSPECT_STORAGE_OWNERS_H

#include "resources/inspect/service_view.h"

/* Fill in the `file_owners` of `d`. `dir` takes one small file for each mount point. */
void storage_owners_describe(const struct service_view *v, const char *dir, struct description *d);

#endif
