/* Runs fsck and mount(8) for a "File System". Neither has a time limit of its own: PendingTimeout
 * aborts a start that shows no progress. Blocks. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_MOUNTING_H
#define HOLDFAST_RESOURCES_FILESYSTEM_MOUNTING_H

#include "resources/types/filesystem/source.h"

enum { UNLIMITED_MS = INT32_MAX };

/* Check that this node has the fsck or mount program that a start would run for `s`. */
enum driver_outcome mounting_check_programs(struct driver *d, const struct source *s);
/* Check and repair the block device of `s`, if its type and the properties ask for that. */
enum driver_outcome mounting_fsck_if_needed(struct driver *d, const struct source *s);
enum driver_outcome mounting_run_mount(struct driver *d, const struct source *s, const char *point);

#endif
