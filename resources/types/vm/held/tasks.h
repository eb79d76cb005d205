/* The daemon's tasks for the driver of a held guest, in a process of its own and on any node.
 * The input is that of a standby check, with the field `task` (standby_question.h):
 *
 *   sync       keep libvirt's copy of the definition right (sync.h); the recorder does that, too,
 *              but only while the guest runs
 *   export     print the definition with which the cluster would take the guest over
 *   hand-back  give libvirt all that the guest needs in order to go on without the cluster */
#ifndef HOLDFAST_RESOURCES_VM_HELD_TASKS_H
#define HOLDFAST_RESOURCES_VM_HELD_TASKS_H

#include "resources/types/vm/guest.h"

/* Run the task and print its result. Returns false if the input names none of these tasks. */
bool tasks_run(struct guest *g);

#endif
