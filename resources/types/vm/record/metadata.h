/* Keeps libvirt's lists of a guest's checkpoints and snapshots in the file KEPT_METADATA (kept.h).
 *
 * The bitmaps and snapshots themselves are in the disk images, but libvirt can use them only with
 * its metadata. It keeps that on one node, and drops it when a guest without a definition stops. So
 * the lists are recorded while the guest runs, and restored for each new QEMU process.
 *
 * Invariant: libvirt's lists replace the record only after they were restored for this process.
 * Otherwise an empty or outdated list would be taken for the work of the guest's backup tool.
 *
 * A restoration merges both sides, because a node that defines the guest has lists of its own:
 * - If this node has run the guest last and still has its lists, they win. An administrator may
 *   have changed them while the guest was off.
 * - Otherwise each entry of either side counts, unless the record says that it was deleted.
 * Checkpoints whose bitmaps QEMU has lost, as it does in a crash, are then deleted. So are all
 * checkpoints if an image was replaced: its bitmaps may have the same names, but mean other times.
 *
 * The functions block while libvirtd or the storage hangs. Any one thread. */
#ifndef HOLDFAST_RESOURCES_VM_METADATA_H
#define HOLDFAST_RESOURCES_VM_METADATA_H

#include "resources/types/vm/guest.h"

/* The arguments of an update; all borrowed. */
struct metadata_source {
    virDomainPtr domain;
    const struct qemu *qemu;  /* NULL: the guest is off. */
    const char *kept;         /* The guest's GUEST.kept-* directory. */
    const char *libvirt_root; /* From guest_libvirt_root(). */
    const char *node;
    uint64_t run;
    /* libvirt has had a definition, and so its lists, since this node last restored them. */
    bool has_lists;
    /* Remove the snapshots from libvirt's list, but keep them in the record: libvirt refuses to
     * migrate a guest that has any. The next update without this restores them. */
    bool withdraws_snapshots;
};

struct metadata_status {
    bool has_entries, has_checkpoints;
    bool needs_full_backup;          /* Checkpoints were lost, and there is no newer one. */
    bool is_loss_recent;             /* The checkpoints were lost in this run of the resource. */
    char problem[DRIVER_TEXT_BYTES]; /* A fault that the user must fix; "": none. */
};

/* Restore the lists if that is due, and else record them. Returns false if the update must be
 * repeated, because the guest does not run yet, or libvirtd or the storage has failed. */
bool metadata_update(const struct metadata_source *source, struct metadata_status *ret);
/* Like metadata_update(), for a held guest that is off and defined on this node. Checkpoints cannot
 * be validated then. If the guest `is_leaving` this node, nothing is restored. */
bool metadata_update_while_off(const struct metadata_source *source, bool is_leaving,
                               struct metadata_status *ret);
/* Return whether libvirt may list an entry that the record has never had. `kept` may be NULL. */
bool metadata_has_unrecorded_entry(virDomainPtr domain, const char *kept);
/* Record the stamps (stamp.h) of `images`, a NULL-terminated list, if the guest has checkpoints.
 * Its process must have exited. */
void metadata_stamp_images(const char *kept, const char *const *images);
/* If an image differs from its stamp while the guest has no process, have the next restoration
 * delete the checkpoints. `kept` may be NULL. */
void metadata_check_images(const char *kept, const char *uri, const char *guest);
/* Get a number that changes when libvirt's lists do. `root` is from guest_libvirt_root(). */
uint64_t metadata_version(const char *root, const char *guest, struct arena *a);

#endif
