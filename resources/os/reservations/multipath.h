/* What a map of dm-multipath needs beyond SCSI commands.
 *
 * Keys are registered through mpathpersist, which passes them to multipathd. multipathd registers a
 * path that returns, but only if it finds the key on the disk, so a preempted node stays out.
 *
 * All other commands go to the paths directly. mpathpersist up to 0.11 tries them on one path only,
 * and SG_IO on the map itself waits forever under `no_path_retry queue`. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_MULTIPATH_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_MULTIPATH_H

#include "base/value.h"
#include "resources/os/reservations/disk.h"

bool multipath_is_map(const char *directory, struct arena *a);
/* List the directories of the map's working paths; NULL after the last. */
const char **multipath_working_paths(const char *directory, struct arena *a);
enum disk_result multipath_check_setup(struct disk *d, const char *directory, struct arena *a);
enum disk_result multipath_register(struct disk *d, uint64_t key);

#endif
