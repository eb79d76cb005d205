/* Keeps the records of kept.h for a held guest that has no driver, because it is not online.
 * libvirt has its definition on the owner, so people can take, delete and revert to snapshots.
 *
 * The functions do nothing while the guest is active on this node. They skip what an unreadable
 * StatePath prevents, since a file system of the guest's own group is unmounted then, and its
 * disks with it. That is a failure only if this node has something that StatePath has never got.
 * They fail as those of sync.h do. Main thread only. */
#ifndef HOLDFAST_RESOURCES_VM_HELD_STOPPED_GUEST_H
#define HOLDFAST_RESOURCES_VM_HELD_STOPPED_GUEST_H

#include "resources/types/vm/guest.h"
#include "resources/types/vm/held/sync.h"

/* On the owner, after sync_define(): hand in the device changes that the last run has left, and
 * make libvirt's lists of snapshots and checkpoints agree with the record. */
bool stopped_guest_update_records(struct guest *g, struct sync *s);
/* On a former owner, before sync_give_up(): record what has changed there. */
bool stopped_guest_store_before_leaving(struct guest *g, struct sync *s);
/* Before sync_withdraw(), which drops libvirt's lists: fail if they have entries of their own.
 * `had_claim`: this node was `defined_on` until now, so it has stored what it could. */
bool stopped_guest_check_lists_are_recorded(struct guest *g, struct sync *s, bool had_claim);
/* After stopped_guest_update_records(): put the TPM state and UEFI variables where libvirt expects
 * them. Fails if the guest has a saved state, or if StatePath is unreadable. */
bool stopped_guest_hand_back(struct guest *g, struct sync *s);

#endif
