/* Brings the guest back from a live migration that has not finished on this node: the move was
 * cancelled or undone, or the group was sent elsewhere. The paused copy on the migration's target
 * has the guest's memory. That node's libvirtd saves it to StatePath, so the copy never executes,
 * and Holdfast need not run there. */
#ifndef HOLDFAST_RESOURCES_VM_FETCH_H
#define HOLDFAST_RESOURCES_VM_FETCH_H

#include "resources/types/vm/resumption.h"

/* Turn the `moved` file of `r`, if it has no `saved` one, into a `saved` file. If the copy is gone
 * or its node does not answer, set the `loss` of `r` instead. Fails if the copy is there and cannot
 * be saved: the group may still come online on its node. */
enum driver_outcome fetch_migrated_guest(struct resumption *r);

#endif
