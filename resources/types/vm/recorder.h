/* Keeps the directory of kept.h up to date while the guest runs, because a failover comes without
 * warning. Also gives the guest back a file that another node's libvirt has taken (ownership.h). A
 * thread does the work, so storage that hangs holds up no check. Main thread only. */
#ifndef HOLDFAST_RESOURCES_TYPES_VM_RECORDER_H
#define HOLDFAST_RESOURCES_TYPES_VM_RECORDER_H

#include "resources/types/vm/guest.h"

/* Start the thread that records the held guest. Later calls do nothing. wake() is called when there
 * are new notices. */
void recorder_start(const struct guest *g);
/* Send the notices, and report whether the guest may be suspended. */
void recorder_report_notices(const struct guest *g);
/* Wait, for a limited time, until the running guest's devices are recorded. */
void recorder_wait_until_current(const struct guest *g);
/* Store the last state of a guest that has stopped, in the newest StatePath. Returns NULL, or why
 * the next boot may lack something. */
const char *recorder_finish(const struct guest *g);

#endif
