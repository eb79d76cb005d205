/* The directories in which a virtual machine may have saved its memory. StatePath can be changed
 * while the VM is saved or moves, and only the cluster knows the former values. The next start
 * searches all of them (resources/types/vm/resumption.h). Otherwise the VM would boot, and its old
 * state would be resumed when the property is set back. Pure. */
#ifndef HOLDFAST_GROUPMGR_STATE_SNAPSHOT_STATE_PATHS_H
#define HOLDFAST_GROUPMGR_STATE_SNAPSHOT_STATE_PATHS_H

#include "base/guest_files.h"
#include "groupmgr/state/cluster.h"

enum { STATE_PATHS_MAX = 8 };
/* The first functional level at which each guest has a directory, and can be known to be saved. */
constexpr uint32_t GUEST_FILES_LEVEL = 8;

struct guest_directory {
    char name[64];
};

/* Get the name of the directory that `r` has in each StatePath; "" if `r` is no VM, or below
 * GUEST_FILES_LEVEL. The name has the resource's id and the time of its creation, because another
 * cluster, or this one after a restore, may give the same id to another resource. */
struct guest_directory resource_guest_directory(const struct resource *r);
/* A successful start with a StatePath proves that the directory exists. All else is reported. */
enum guest_files resource_guest_files(const struct resource *r);
/* Return whether the VM `r` is stopped, and has memory that its next start resumes. */
bool resource_is_saved(const struct resource *r);
/* Return whether `g` has such a resource. */
bool group_is_saved(const struct group *g);

/* Get the values of StatePath with which `r` may have run or stopped since it last came online, the
 * oldest first. Returns NULL after the last one. Borrowed until the next command. */
const char *resource_state_path(const struct resource *r, unsigned position);
/* Get the operation id of the last successful start of the VM `r`; 0: unknown. A memory image from
 * an earlier run no longer matches the VM's disks. For an IP address, see handover_follow(). */
uint64_t resource_last_run_number(const struct resource *r);

#endif
