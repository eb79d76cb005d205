/* Keeps a DRBD replica that lacks acknowledged writes from being promoted. The agent's score does
 * not: a secondary keeps a positive one when it loses its primary.
 *
 * With `fencing resource-and-stonith`, a primary that loses its peer freezes its writes and calls
 * the fence-peer handler. So does a promotion without the peer. The handler gives the lost peer
 * the attribute outdated-RESOURCE, which excludes it from the promotion. A diskless peer gets none.
 *
 * Invariant: DRBD completes a write without its peer only while the peer has that attribute.
 * - The handler succeeds only after its write is committed, which a deposed node cannot achieve.
 * - The state machine refuses that write from an outdated node. Of two racing nodes, one wins.
 * - The attribute is removed only by a node that is not outdated, that has read the value and then
 *   found the peer up to date, and only if the value is still the same. Each fencing writes a new
 *   value, so a late removal cannot undo it.
 * - That node is the primary, or no other node can be one. So no other writes meanwhile.
 * - DRBD calls no handler for a peer that it remembers as outdated, although a third node may have
 *   resynced and unfenced it since. So with three copies a promotion also fences each peer that is
 *   not current, before the dependents start.
 * - DRBD never repeats a handler that has failed. The driver then fences and resumes the writes
 *   itself. A lock keeps this node from removing the attribute between those two steps.
 *
 * The invariant has one gap. DRBD calls no handler when the disk of a connected node fails, and
 * such a disk may come back unmarked. The next check of the other node fences it, even a primary.
 *
 * The functions for the driver do nothing unless the resource is a copy of the agent drbd. */
#ifndef HOLDFAST_RESOURCES_OCF_DRBD_H
#define HOLDFAST_RESOURCES_OCF_DRBD_H

#include "resources/types/ocf/actions.h"

/* Save this run's environment in a file for DRBD's handlers, which the kernel starts. */
enum driver_outcome drbd_save_handler_env(const struct instance *in);
/* After the agent's monitor action: redo the work of DRBD handlers that failed. Warn of outdated
 * peers, and of a configuration that does not fence. Fails if the writes stay frozen. */
enum driver_outcome drbd_check(const struct instance *in, bool thorough);
/* Return whether DRBD's settings keep a deposed primary from acknowledging writes. */
bool drbd_fences_itself(const struct instance *in);
/* Before the agent's promote: fail if DRBD does not fence, and so cannot know without its peer
 * whether this disk is current. DiskFencing=none accepts that. */
enum driver_outcome drbd_check_promotion(const struct instance *in);
/* After the agent's promote, fence stale DRBD peers; fails if that is impossible. */
enum driver_outcome drbd_complete_promotion(const struct instance *in);
/* Before a demote or stop: try to resume frozen writes, or fail them if the lease has expired.
 * Without this the device could never be closed, and the node could not rejoin. */
void drbd_release_frozen_writes(const struct instance *in);

/* DRBD's fence-peer and unfence-peer handlers, for $DRBD_RESOURCE. Return the exit status. */
int drbd_fence_peer(void);
int drbd_unfence_peer(void);
/* Fence the peer, then resume the frozen writes. Returns 0, or 1 after printing the cause. */
int drbd_fence_and_resume_io(void);
/* With three or more DRBD replicas, fence the peers that are behind. Returns 0, or 1 on error. */
int drbd_fence_stale_peers(void);
/* Fence the connected peers that miss writes on a failed disk. Returns 0, or 1 on error. */
int drbd_fence_failed_disks(void);

#define DRBDADM "drbdadm ${DRBDCONF:+-c \"$DRBDCONF\"} "
#define DRBD_LOG_NAME "holdfast-drbd"

enum { DRBD_STILL_OUTDATED = 2 }; /* Exit status of drbd_unfence_peer() if a peer stays fenced. */

/* Get the file with the environment for DRBD's handlers, in NAME=VALUE lines; NULL with errno. */
const char *drbd_handler_env_path(const char *drbd_resource, struct arena *a);

#endif
