/* Disks that a lost node may still write to. Its machine may only be paused, so no timeout helps.
 *
 * Invariant: a group does not leave a lost node on which one of its disks had the guard `wait`,
 * until that node is known to run nothing. An instance has that guard until its node reports
 * another one, unless its start order allows only one guard. The terms are stored with each start,
 * so later settings do not count. placement.c enforces the wait, and group_change_owner() checks it
 * in debug builds.
 *
 * Invariant: while a node that was lost under a reservation may still run, each start of the
 * resource must take the reservation, with a higher token than that node has. The disk is not
 * released, and double_run.h protects the resource, its Device and the node's membership. This
 * lasts beyond the takeover, since a release would let the lost node write again. */
#ifndef HOLDFAST_GROUPMGR_RULES_LOST_DISK_H
#define HOLDFAST_GROUPMGR_RULES_LOST_DISK_H

#include "groupmgr/state/record.h"

/* Return whether the loss of `n` would make one of its groups wait for a disk. */
bool disks_need_fencing(const struct node_record *n);
/* Note the disks that the owner of `g` had in use. Call this after the owner's lease has expired,
 * and before group_mark_resources_lost(). */
void disks_on_owner_lost(struct cluster *c, struct group_record *g);
/* Note the locked disks that `n`, whose lease has expired, may have been testing. It may be paused
 * before it writes a block back, to a disk that is not proven to refuse that write. So the lock
 * stays. */
void disks_on_tester_lost(struct cluster *c, const struct node_record *n);
/* Note that the lost incarnation of `n` runs nothing any more. Returns whether that changes
 * anything. */
bool disks_forget_node(struct cluster *c, const struct node_record *n);
/* Get the first resource whose reservation keeps `n` out; NULL: none. Visits all groups. */
const struct resource *disk_reserved_against(const struct cluster *c, const struct node_record *n);
/* Get the invariant that the disks of `g` break; NULL: none. */
const char *disks_fault(const struct cluster *c, const struct group_record *g);

#endif
