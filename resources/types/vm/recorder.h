/* Keeps the device record and firmware copies (kept.h) current while the guest runs: a failover
 * comes without warning. Also restores the owner of an image that another node's libvirt has
 * changed (ownership.h). A thread does the work, so hung storage delays no check. Main thread. */
#ifndef HOLDFAST_RESOURCES_TYPES_VM_RECORDER_H
#define HOLDFAST_RESOURCES_TYPES_VM_RECORDER_H

#include "resources/types/vm/guest.h"

/* Start the thread that records the guest's devices and firmware state. Later calls do nothing.
 * wake() is called when there are new notices. */
void recorder_start(const struct guest *g);
/* Report the recording thread's warnings, and whether the guest may be suspended. */
void recorder_report_notices(const struct guest *g);
/* Wait, for a limited time, until the running guest's devices are recorded. */
void recorder_wait_until_up_to_date(const struct guest *g);
/* Store the last state of a guest that has stopped, in the newest StatePath. Returns NULL, or why
 * the next boot may lack something. */
const char *recorder_store_final_state(const struct guest *g);

#endif
