/* The directories in which a virtual machine may have saved its memory. StatePath can be changed
 * while the VM is saved or moves, and only the cluster knows the former values. The next start
 * searches all of them (resources/types/vm/resumption.h). Otherwise the VM would boot, and its old
 * state would be resumed when the property is set back. Pure. */
#ifndef HOLDFAST_GROUPMGR_STATE_SNAPSHOT_STATE_PATHS_H
#define HOLDFAST_GROUPMGR_STATE_SNAPSHOT_STATE_PATHS_H

#include "groupmgr/state/cluster.h"

enum { STATE_PATHS_MAX = 8 };

/* Get the values of StatePath with which `r` may have run or stopped since it last came online, the
 * oldest first. Returns NULL after the last one. Borrowed until the next command. */
const char *resource_state_path(const struct resource *r, unsigned position);
/* Get the operation id of the last successful start of the VM `r`; 0: unknown. A memory image from
 * an earlier run no longer matches the VM's disks. For an IP address, see handover_follow(). */
uint64_t resource_last_run_number(const struct resource *r);

#endif
