/* Makes the kernel read a shared disk's size and properties again, once this node has taken it.
 *
 * The disk may have grown under another owner. And a target may refuse MODE SENSE to a node that
 * logs in while the disk is reserved. Linux then assumes that the disk has no write cache, and
 * never flushes it. Only SCSI needs this: NVMe and virtio disks announce their changes.
 *
 * `directory` names a whole disk or a multipath map as in block.h. Texts live in `a`. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_RESCAN_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_RESCAN_H

#include "base/value.h"

enum { RESCAN_MS = 60000 };

struct rescan {
    const char *fault;   /* Why the disk must not be used now, and the remedy; or NULL. */
    const char *warning; /* What is still outdated, and the remedy; or NULL. */
    const char *dropped; /* Sysfs directory of a dead path removed from the map, or NULL. */
};

bool rescan_is_supported(const char *directory, struct arena *a);
/* Rescan the disk. Waits up to RESCAN_MS for its paths, and TOOL_MS for each multipathd call. */
struct rescan rescan_disk(const char *directory, struct arena *a);
/* If one multipath path has a write cache, set it on all paths. Does no I/O, so cannot hang. */
void copy_write_cache_to_all_paths(const char *directory, struct arena *a);

#endif
