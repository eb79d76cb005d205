/* Creates the guest in libvirt, paused, with the devices, firmware state and file ownership of its
 * last run. Never changes the administrator's definition. Valid for one driver call. */
#ifndef HOLDFAST_RESOURCES_VM_LAUNCH_H
#define HOLDFAST_RESOURCES_VM_LAUNCH_H

#include "resources/types/vm/record/devices.h"
#include "resources/types/vm/record/kept.h"

struct launch {
    struct guest *guest;
    struct kept kept;
    struct devices devices;
    const char *unread; /* Why the device record cannot be read; NULL: it can. */
};

/* Read the XML definition and the device record of a guest after its lookup. Changes nothing. */
struct launch launch_read_definition(const struct resumption *r);
/* Return whether the cluster knows of a directory that `r->unseen` may be, and this node has found
 * neither the guest's state nor its newest records elsewhere: invariant 2 of resumption.h. Also
 * true if the records are in a directory that the cluster does not know. */
bool launch_lacks_directory(const struct launch *l, const struct resumption *r);
/* Refuse a start for that reason. */
enum driver_outcome launch_refuse_unseen_directory(const struct launch *l,
                                                   const struct resumption *r);
/* Return whether the cluster has last run the guest on another node. */
bool launch_follows_run_elsewhere(const struct launch *l);
/* Get the XML for a boot: the definition, with the recorded devices, UUID and MAC addresses. NULL
 * if there is no definition. `ret_changes` is as for devices_apply_to_definition(). */
struct xml *launch_compose_definition(const struct launch *l, const char **ret_changes);
/* Copy the TPM state and UEFI variables to where libvirt expects them for `domain`. Returns NULL,
 * or what is wrong, with errno. */
const char *launch_restore_firmware(const struct launch *l, const struct xml *domain);
/* Boot the guest, or restore it from the state `saved` unless that is NULL. */
enum driver_outcome launch_guest_paused(const struct launch *l, const char *saved);
/* Create the guest's directory if it is new, and rename its GUEST.kept-* for this run. */
enum driver_outcome take_over_boot_state_dir(struct launch *l);
/* Write the record of the guest's devices there. On failure, the recorder retries and warns. */
void launch_record_devices(const struct launch *l, enum guest_event event);

#endif
