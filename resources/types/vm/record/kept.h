/* The directory GUEST.kept-TOKEN-RUN, with what the guest's next boot needs besides its definition
 * and its disks: the records of devices.h, base_images.h and metadata.h, and the copies of
 * firmware.h. It lies in the guest's directory (resumption.h), or without a StatePath in the
 * monitor's. Its name keeps the guests apart that the property Domain has named.
 *
 * Each start renames the directory before the guest runs. So a former owner no longer finds it, and
 * a start can detect a run that did not update it, such as a run under an older release.
 *
 * The functions set errno when they fail, and block while the storage hangs. */
#ifndef HOLDFAST_RESOURCES_VM_KEPT_H
#define HOLDFAST_RESOURCES_VM_KEPT_H

#include "base/format/xml.h"
#include "resources/types/vm/resumption.h"

#define KEPT_RECORD "devices.xml"
#define KEPT_BASES "bases.xml"
#define KEPT_METADATA "metadata.xml"
#define KEPT_TPM "tpm"
#define KEPT_NVRAM "nvram"
#define KEPT_HAND_BACK "hand-back"

struct kept {
    const char *path;        /* NULL: there is no such directory. */
    const char *former_name; /* The guest's name when it last ran, if it has another now. */
    bool has_gap;            /* The guest may have run since the directory was written. */
    /* Without `path`: such a directory of this guest and resource id in a guest's directory that
     * the cluster does not know, as after the restore of a backup from level 7; NULL: none. */
    const char *stray;
};

/* Find the guest's newest directory with its device record and firmware state. A guest that was
 * renamed is recognized by its `uuid`, which may be "". Another resource's directory never counts.
 * Changes nothing. */
struct kept boot_state_dir_find(const struct resumption *r, const char *uuid);
/* Get this run's directory for device record and firmware state, per StatePath in `properties`. */
const char *boot_state_dir_path(const struct guest *g, const struct value *properties);
/* Move the guest's GUEST.kept-* directory, even across file systems. `from` NULL: create it. */
bool boot_state_dir_move(const char *from, const char *to, struct arena *a);
/* Read the device record in directory `path`, which may be NULL. A missing record reads as empty.
 * Returns NULL on failure. Any thread. */
struct xml *read_device_record(const char *path, struct arena *a);

#endif
