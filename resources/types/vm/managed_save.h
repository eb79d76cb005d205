/* Takes over the memory that `virsh managedsave` or virt-manager has saved while the resource was
 * online. libvirt keeps its image if a revert or `virsh create` starts the guest. So the driver
 * removes it whenever it records a process, and one that exists later is from that process.
 *
 * The image becomes a `saved` file (state.h) only after libvirt has removed it without starting the
 * guest. So it is resumed once at most. Main thread only. The functions block while the storage
 * hangs. */
#ifndef HOLDFAST_RESOURCES_VM_MANAGED_SAVE_H
#define HOLDFAST_RESOURCES_VM_MANAGED_SAVE_H

#include "resources/types/vm/guest.h"

/* The caller of the next three functions must have called guest_look_up(). */
bool managed_save_exists(const struct guest *g);
void managed_save_remove_if_outdated(const struct guest *g);
/* Refuse a start that would abandon an image which no driver has taken over. Nothing shows whether
 * the disks still fit it, so the operator must choose. */
enum driver_outcome managed_save_refuse_start(const struct guest *g);
/* Stamp the disks as soon as the guest is found saved (disk_stamps.h). */
void managed_save_stamp_disks(struct guest *g);
/* Move the image, if there is one, to StatePath. Returns whether the guest's memory is there. */
bool managed_save_take_over(struct guest *g);

#endif
