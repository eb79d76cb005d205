/* Keeps the records and firmware copies of kept.h current while the guest runs: a failover
 * comes without warning. Also restores the owner of an image that another node's libvirt has
 * changed (ownership.h). A thread does the work, so hung storage delays no check. Main thread. */
#ifndef HOLDFAST_RESOURCES_TYPES_VM_RECORDER_H
#define HOLDFAST_RESOURCES_TYPES_VM_RECORDER_H

#include "resources/types/vm/guest.h"

/* Start the thread that records the guest's devices and firmware state. Later calls only have
 * it follow a new QEMU process. wake() is called when there are new notices. */
void recorder_start(struct guest *g);
/* Report the recording thread's warnings, and whether the guest may be suspended. */
void recorder_report_notices(const struct guest *g);
/* Acknowledge the new notices so far, so that wake() is not called again. */
void recorder_clear_wakeup(void);
/* Wait, for a limited time, until the running guest's devices are recorded. */
void recorder_wait_until_up_to_date(const struct guest *g);
/* Wait for the first update after a start, which may have hundreds of checkpoints to restore. */
void recorder_wait_until_restored(const struct guest *g);
/* Take the guest's snapshots off libvirt's list for a live migration, or put them back. Waits for a
 * limited time. */
void recorder_withdraw_snapshots(const struct guest *g, bool are_withdrawn);
/* Store the last state of a guest that has stopped, in the newest StatePath. Returns NULL, or why
 * the next boot may lack something. `has_migrated`: the guest's disks are still in use. */
const char *recorder_store_final_state(const struct guest *g, bool has_migrated);

#endif
