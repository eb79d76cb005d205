/* The record of a guest's disks, SCSI controllers and network interfaces.
 *
 * libvirt changes a running guest (snapshot, block copy, attach, detach) without changing its XML
 * file, or its definition on other nodes. A boot from such a definition would lose data. So the
 * record has an entry for each device:
 *
 *   <device key='disk vda'>
 *     <now>         the device as the guest last had it; empty if it was detached
 *     <former>      each source that it has had before; empty for the time before it was attached
 *     <known-in>    each definition that has been seen to agree with <now>
 *
 * A definition that has a former source is out of date, and the record wins. If it has any other
 * source, or has agreed before, an administrator has edited it, and the definition wins.
 *
 * If the cluster holds the definition, there is only one, so nothing has to be inferred. An entry
 * then has a <former> only from a change of the running guest until the definition has that change.
 * So a change that was made without quorum, or just before a crash, still reaches the next boot.
 * The record also has the number of the last version that agreed with it. A lower number means that
 * the cluster was restored from a backup, and the record's writable disks then win.
 *
 * All trees must share one arena. The only I/O is stat() of disk images. */
#ifndef HOLDFAST_RESOURCES_VM_DEVICES_H
#define HOLDFAST_RESOURCES_VM_DEVICES_H

#include "base/format/xml.h"

#define DEVICES_VERSION "held-version" /* The record's attribute for that number. */

struct devices {
    struct xml *record;
    const struct xml *definition; /* The guest's defined XML; NULL if unreadable now. */
    const char *place;            /* Distinguishes this definition from those of other nodes. */
    bool has_gap;                 /* The guest has run since the device record was written. */
    uint64_t held_version;        /* The version of `definition`; 0: the cluster holds none. */
};

/* The event in the guest's life that precedes an update of the record. */
enum guest_event {
    GUEST_RAN_ON,
    GUEST_BOOTED,   /* Holdfast has booted it from the definition and the record; it has not run. */
    GUEST_REPLACED, /* Another program has given it a new process, as a revert does. */
};

/* Get a copy of the guest's definition with the recorded device changes applied. `ret_changes`,
 * unless NULL, gets a description of the changes; "" if there are none. */
struct xml *devices_apply_to_definition(const struct devices *d, const char **ret_changes);
/* Update the device record from the running guest's XML. */
void devices_update_record(const struct devices *d, const struct xml *live, enum guest_event event);
/* Remove the history from the record, once the cluster's definition has the changes. */
void devices_forget_changes(const struct devices *d);
/* Add the backing files of the running guest's disks to the record as former sources. `detailed` is
 * libvirt's plain XML of the guest, since only that has the chains that libvirt has detected. */
void devices_record_backing_files(const struct devices *d, const struct xml *detailed);
/* Return whether a device differs from the definition at the boot, or in the XML file now. */
bool devices_have_changed(const struct devices *d, bool is_from_file);
/* Return whether the guest's definition has edits that take effect only at the next boot. */
bool devices_has_pending_edit(const struct devices *d);
/* Get the name of an XML element that was changed in the running guest, and whose change the next
 * boot would lose, being in neither the device record nor the definition; NULL: none. */
const char *devices_find_unrecorded_change(const struct devices *d, const struct xml *live);
/* Get a CD drive of the definition that is empty in the running guest, and whose image this node
 * lacks; NULL: none. */
const struct xml *devices_find_omitted_image(const struct devices *d);
/* Get the source of a running disk that the next boot would replace by one of its backing files,
 * because the definition was edited so; NULL: none. */
const char *devices_find_lost_overlay(const struct devices *d);
/* Get the source of a writable disk of the running guest, if the next boot would give that disk
 * another source because the definition was edited since the boot; NULL: none. */
const char *devices_find_replaced_disk(const struct devices *d);
/* Get the source of a writable disk of `saved`, the XML of a saved state, if a held definition has
 * given that disk another source since the guest last ran, or has dropped it, so that another guest
 * may have it now; NULL: none. */
const char *devices_find_disk_replaced_while_off(const struct devices *d, const struct xml *saved);
/* Get the image that the definition names for the running `disk`, if the record overrides that;
 * else "". */
const char *devices_find_overridden_image(const struct devices *d, const struct xml *disk);
/* Get the file or block device of a <disk>; "" if it has none. */
const char *devices_disk_path(const struct xml *disk);

#endif
