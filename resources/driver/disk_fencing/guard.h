/* Chooses the disk fencing method ("guard", base/disk_guard.h) of a "File System" or a "Physical
 * Disk", and puts it in force. holder_check.h monitors it afterwards. Blocks.
 *
 * - A guard is reported only once it is in force, and the caller writes nothing before that.
 * - Fall back to the next guard only on a definite refusal, not if the disk is silent. Never fall
 *   back if the cluster relies on one guard: other nodes may not have waited for the former owner.
 * - A disk that is in use here is never reserved. Its user may be from an earlier run, with stale
 *   data that the registration would let through.
 * - Nothing here releases a disk. A former owner that resumes later would find it writable. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_GUARD_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_GUARD_H

#include "resources/driver/driver.h"
#include "resources/os/reservations/disk.h"

/* The storage that a start must protect. The caller sets only the members up to `is_mounted`. */
struct guard {
    const char *name;     /* The path of the block device, or any other source. */
    dev_t device;         /* The device number; 0 if `name` is not a block device. */
    const char *obstacle; /* Why `name` must not be reserved, as a clause; NULL: it may be. */
    bool is_mounted;

    bool takes_disk;   /* The disk will be reserved: first make sure that it is the right one. */
    bool is_groups;    /* The disk is already reserved by an owner of this group. */
    const char *doubt; /* Why writes may fail although the start goes on; NULL: no reason. */

    const char *why; /* Why no reservation is used; NULL: the disk is reserved. */
    uint32_t flags;
    struct disk disk;
};

bool guard_wants_reservation(const struct driver *d);
/* Choose the disk protection, or refuse the start. Changes nothing. Always call guard_close_disk().
 */
enum driver_outcome guard_choose_protection(struct driver *d, struct guard *g);
/* Put the chosen disk protection in force and report it. In could_start(), only report it. */
enum driver_outcome guard_apply_protection(struct driver *d, struct guard *g);
void guard_close_disk(struct guard *g);

#endif
