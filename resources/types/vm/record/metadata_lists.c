#include "resources/types/vm/record/metadata_lists.h"

#include <stdlib.h>

#include "resources/driver/driver.h"
#include "resources/types/vm/definition.h"

const char *metadata_element(enum metadata_kind kind)
{
    return kind == METADATA_CHECKPOINT ? "domaincheckpoint" : "domainsnapshot";
}

const char *metadata_name(const struct xml *entry)
{
    return xml_text(xml_find(entry, "name"));
}

/* ------------------------------------------------------------------- listing */

static bool append_entry(struct xml *list, char *text)
{
    return xml_copy(list, definition_parse(text, list->arena)) != NULL;
}

static bool list_checkpoints(virDomainPtr domain, struct xml *list)
{
    virDomainCheckpointPtr *all = NULL;
    int count = virDomainListAllCheckpoints(domain, &all, VIR_DOMAIN_CHECKPOINT_LIST_TOPOLOGICAL);
    bool is_complete = count >= 0;

    for (int i = 0; i < count; i++) {
        is_complete =
            is_complete && append_entry(list, virDomainCheckpointGetXMLDesc(
                                                  all[i], VIR_DOMAIN_CHECKPOINT_XML_SECURE));
        virDomainCheckpointFree(all[i]);
    }
    free((void *)all);
    return is_complete;
}

static bool list_snapshots(virDomainPtr domain, struct xml *list)
{
    virDomainSnapshotPtr *all = NULL;
    int count = virDomainListAllSnapshots(domain, &all, VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL);
    bool is_complete = count >= 0;

    for (int i = 0; i < count; i++) {
        is_complete =
            is_complete &&
            append_entry(list, virDomainSnapshotGetXMLDesc(all[i], VIR_DOMAIN_SNAPSHOT_XML_SECURE));
        if (is_complete && virDomainSnapshotIsCurrent(all[i], 0) == 1)
            xml_set_attribute(list, "current",
                              arena_printf(list->arena, "%s", virDomainSnapshotGetName(all[i])));
        virDomainSnapshotFree(all[i]);
    }
    free((void *)all);
    return is_complete;
}

bool metadata_list(virDomainPtr domain, enum metadata_kind kind, struct xml *list)
{
    return kind == METADATA_CHECKPOINT ? list_checkpoints(domain, list)
                                       : list_snapshots(domain, list);
}

/* ------------------------------------------------------------------ defining */

static enum metadata_result classify_error(virDomainPtr domain, const struct xml *entry)
{
    int code = virGetLastErrorCode();
    const char *message = arena_printf(entry->arena, "%s", virGetLastErrorMessage());

    if (code == VIR_ERR_CHECKPOINT_INCONSISTENT)
        return METADATA_BROKEN;
    if (code == VIR_ERR_OPERATION_TIMEOUT || virDomainIsActive(domain) != 1)
        return METADATA_UNANSWERED;
    driver_log("libvirt refuses the guest's checkpoint or snapshot %s: %s", metadata_name(entry),
               message);
    return METADATA_REFUSED;
}

static bool define_checkpoint(virDomainPtr domain, const struct xml *entry, unsigned flags)
{
    virDomainCheckpointPtr defined = virDomainCheckpointCreateXML(
        domain, xml_print(entry), VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE | flags);

    return defined != NULL && virDomainCheckpointFree(defined) == 0;
}

static bool define_snapshot(virDomainPtr domain, const struct xml *entry, bool is_current)
{
    virDomainSnapshotPtr defined =
        virDomainSnapshotCreateXML(domain, xml_print(entry),
                                   VIR_DOMAIN_SNAPSHOT_CREATE_REDEFINE |
                                       (is_current ? VIR_DOMAIN_SNAPSHOT_CREATE_CURRENT : 0));

    return defined != NULL && virDomainSnapshotFree(defined) == 0;
}

enum metadata_result metadata_define(virDomainPtr domain, enum metadata_kind kind,
                                     const struct xml *entry, bool is_current)
{
    bool is_defined =
        kind == METADATA_CHECKPOINT
            ? define_checkpoint(domain, entry, VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE_VALIDATE)
            : define_snapshot(domain, entry, is_current);

    return is_defined ? METADATA_DEFINED : classify_error(domain, entry);
}

bool metadata_define_while_off(virDomainPtr domain, enum metadata_kind kind,
                               const struct xml *entry, bool is_current)
{
    return kind == METADATA_CHECKPOINT ? define_checkpoint(domain, entry, 0)
                                       : define_snapshot(domain, entry, is_current);
}

/* If libvirt 11 is told again which snapshot is current, it forgets the overlays of a revert. */
enum metadata_result metadata_rewrite(virDomainPtr domain, enum metadata_kind kind,
                                      const struct xml *entry)
{
    return metadata_define_while_off(domain, kind, entry, false) ? METADATA_DEFINED
                                                                 : classify_error(domain, entry);
}

/* ------------------------------------------------------------------ removing */

static bool undefine_checkpoints(virDomainPtr domain)
{
    virDomainCheckpointPtr *all = NULL;
    int count = virDomainListAllCheckpoints(domain, &all, VIR_DOMAIN_CHECKPOINT_LIST_TOPOLOGICAL);
    bool is_done = count >= 0;

    for (int i = count - 1; i >= 0; i--) {
        is_done = is_done && virDomainCheckpointDelete(
                                 all[i], VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY) == 0;
        virDomainCheckpointFree(all[i]);
    }
    free((void *)all);
    return is_done;
}

static bool undefine_snapshots(virDomainPtr domain)
{
    virDomainSnapshotPtr *all = NULL;
    int count = virDomainListAllSnapshots(domain, &all, VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL);
    bool is_done = count >= 0;

    for (int i = count - 1; i >= 0; i--) {
        is_done = is_done &&
                  virDomainSnapshotDelete(all[i], VIR_DOMAIN_SNAPSHOT_DELETE_METADATA_ONLY) == 0;
        virDomainSnapshotFree(all[i]);
    }
    free((void *)all);
    return is_done;
}

/* Children go first, so that libvirt need not give them a new parent. */
bool metadata_undefine_all(virDomainPtr domain, enum metadata_kind kind)
{
    return kind == METADATA_CHECKPOINT ? undefine_checkpoints(domain) : undefine_snapshots(domain);
}

/* Define a checkpoint that has only `disk`, if any, and delete it with that disk's bitmap. */
static bool delete_bitmap(virDomainPtr domain, const struct xml *entry, const struct xml *disk)
{
    struct xml *part = xml_new(entry->name, entry->arena);

    xml_copy(part, xml_find(entry, "name"));
    xml_copy(part, xml_find(entry, "creationTime"));
    xml_copy(xml_add(part, "disks"), disk);
    virDomainCheckpointPtr defined = virDomainCheckpointCreateXML(
        domain, xml_print(part), VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE);

    if (defined == NULL)
        return false;
    bool is_done =
        virDomainCheckpointDelete(defined, 0) == 0 ||
        virDomainCheckpointDelete(defined, VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY) == 0;

    virDomainCheckpointFree(defined);
    return is_done;
}

/* libvirt deletes no bitmap of a checkpoint if one disk lacks its own, so each disk goes alone. */
bool metadata_delete_broken_checkpoint(virDomainPtr domain, const struct xml *entry)
{
    for (const struct xml *e = xml_find(entry, "disks/disk"); e != NULL; e = xml_next(e))
        if (xml_is(e, "checkpoint", "bitmap") && !delete_bitmap(domain, entry, e))
            return false;
    return true;
}
