/* Takes over the memory that `virsh managedsave` or virt-manager has saved while the resource was
 * online. Each start removes libvirt's image, so one that exists then is from the present run.
 *
 * The image becomes a `saved` file (state.h) only after libvirt has removed it without starting the
 * guest. So it is resumed once at most. Main thread only; both block while the storage hangs. */
#ifndef HOLDFAST_RESOURCES_VM_MANAGED_SAVE_H
#define HOLDFAST_RESOURCES_VM_MANAGED_SAVE_H

#include "resources/types/vm/guest.h"

/* Stamp the disks as soon as the guest is found saved (disk_stamps.h). */
void managed_save_stamp_disks(struct guest *g);
/* Move the image, if there is one, to StatePath. Returns whether the guest's memory is there. */
bool managed_save_take_over(struct guest *g);

#endif
