/* Reads and writes libvirt's lists of a guest's checkpoints and snapshots. An entry is libvirt's
 * XML of one of them. The functions block while libvirtd hangs. Any thread. */
#ifndef HOLDFAST_RESOURCES_VM_METADATA_LISTS_H
#define HOLDFAST_RESOURCES_VM_METADATA_LISTS_H

#include "base/format/xml.h"
#include "resources/types/vm/connection.h"

enum metadata_kind { METADATA_CHECKPOINT, METADATA_SNAPSHOT, METADATA_KINDS };

enum metadata_result {
    METADATA_DEFINED,
    METADATA_BROKEN,     /* A bitmap of the checkpoint is missing or inconsistent. */
    METADATA_REFUSED,    /* Another attempt would fail, too; the resource's log says why. */
    METADATA_UNANSWERED, /* libvirtd is gone or busy, or the guest has stopped. */
};

/* Get the name of an entry's XML element, such as "domainsnapshot". */
const char *metadata_element(enum metadata_kind kind);
const char *metadata_name(const struct xml *entry);

/* Append the entries to `list`, parents first, and name the current snapshot in its attribute
 * `current`. Returns false if libvirt fails. */
bool metadata_list(virDomainPtr domain, enum metadata_kind kind, struct xml *list);
/* Add an entry to libvirt's list, or replace the one with its name. Its parent must be listed. */
enum metadata_result metadata_define(virDomainPtr domain, enum metadata_kind kind,
                                     const struct xml *entry, bool is_current);
/* Like metadata_define(), without the validation of a checkpoint, which needs a running guest. */
bool metadata_define_while_off(virDomainPtr domain, enum metadata_kind kind,
                               const struct xml *entry, bool is_current);
/* Have libvirt write the file of an entry that it lists. The current snapshot stays the same. */
enum metadata_result metadata_rewrite(virDomainPtr domain, enum metadata_kind kind,
                                      const struct xml *entry);
/* Empty one of libvirt's lists, and leave the disks alone. Returns false if libvirt fails. */
bool metadata_undefine_all(virDomainPtr domain, enum metadata_kind kind);
/* Remove a checkpoint from libvirt's list, and what is left of its bitmaps from the disks, so that
 * its name can be used again. Returns false if libvirt does not answer. */
bool metadata_delete_broken_checkpoint(virDomainPtr domain, const struct xml *entry);

#endif
