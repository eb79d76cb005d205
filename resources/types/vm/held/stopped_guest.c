#include "resources/types/vm/held/stopped_guest.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/types/vm/checks/actual.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/launch.h"
#include "resources/types/vm/record/firmware.h"
#include "resources/types/vm/record/metadata.h"

static bool fail(struct sync *s, uint32_t code, const char *problem)
{
    s->code = code;
    s->problem = problem;
    return false;
}

static bool is_stopped_here(const struct sync *s)
{
    return s->domain != NULL && virDomainIsActive(s->domain) == 0;
}

/* Returns false if StatePath is unreadable, or this node does not see the guest's directory. */
static bool find_records(struct guest *g, const struct sync *s, struct resumption *ret_from,
                         struct launch *ret)
{
    g->name = arena_printf(&g->driver->arena, "%s", virDomainGetName(s->domain));
    guest_set_held(g, s->held.version, sync_definition(s));
    g->files = s->held.files;
    if (!resumption_read(g, nullptr, ret_from))
        return false;
    *ret = launch_read_definition(ret_from);
    return ret->unread == NULL && !launch_lacks_directory(ret, ret_from);
}

/* Like find_records(), but create their directory if the cluster has never run the guest. */
static bool open_records(struct guest *g, const struct sync *s, struct resumption *ret_from,
                         struct launch *ret)
{
    return find_records(g, s, ret_from, ret) &&
           (ret->kept.path != NULL || take_over_boot_state_dir(ret) == DRIVER_DONE);
}

/* Write the record of the devices, unless it still has the text `before`. */
static bool store_record(struct sync *s, const struct launch *l, const char *before)
{
    const char *path = arena_printf(s->arena, "%s/" KEPT_RECORD, l->kept.path);
    const char *text = xml_print(l->devices.record);

    return strcmp(before, text) == 0 || file_write(path, text) ||
           fail(s, error_from_errno(errno),
                arena_printf(s->arena, "cannot write %s: %s", path, strerror(errno)));
}

/* Get the guest's TPM or NVRAM file as this process sees it; "": the guest has none. */
static const char *firmware_file(const struct guest *g, const struct xml *definition,
                                 enum firmware_part part)
{
    struct arena *a = definition->arena;
    const char *path = firmware_path(definition, part);

    if (part == FIRMWARE_NVRAM && path[0] == '\0')
        path = firmware_default_nvram_path(definition);
    return path[0] != '\0' ? arena_printf(a, "%s%s", guest_libvirt_root(g->uri, a), path) : "";
}

static bool fail_to_store(struct sync *s, const struct launch *l, enum firmware_part part)
{
    return fail(s, error_from_errno(errno),
                arena_printf(s->arena, "cannot copy the guest's %s to %s: %s", firmware_label(part),
                             l->kept.path, strerror(errno)));
}

/* A guest that was handed over while it was off has its firmware state only on this node. */
static bool store_firmware(struct sync *s, const struct launch *l)
{
    const char *before = xml_print(l->devices.record);
    const char *chosen = firmware_default_nvram_path(l->devices.definition);

    /* The next start takes a path that the definition lacks from the record. */
    if (chosen[0] != '\0' && xml_is(l->devices.record, KEPT_NVRAM, ""))
        xml_set_attribute(l->devices.record, KEPT_NVRAM, chosen);
    for (enum firmware_part part = 0; part < FIRMWARE_PARTS; part++) {
        const char *path = firmware_file(l->guest, l->devices.definition, part);

        if (path[0] != '\0' && !firmware_store_if_newest(part, path, l->kept.path, s->arena))
            return fail_to_store(s, l, part);
    }
    return store_record(s, l, before);
}

/* The record keeps a node that does not see the directory from creating another one. If the guest's
 * group mounts StatePath, that mount may hide this directory, and only a start records it. A save
 * is unrecorded if its node lost power before the report, or if libvirt has the image. */
static bool have_cluster_record_files(struct sync *s, const struct resumption *from)
{
    struct driver *d = from->guest->driver;
    const char *path = driver_text(d, "StatePath");
    bool is_saved = from->files.newest[STATE_SAVED].path != nullptr ||
                    virDomainHasManagedSaveImage(s->domain, 0) == 1;

    if (s->held.files >= (is_saved ? GUEST_FILES_SAVED : GUEST_FILES_DIRECTORY) ||
        from->guest->directory == nullptr || path[0] != '/' || driver_provider_may_create(d, path))
        return true;
    const struct held_answer answer =
        held_claim(s->resource, is_saved ? HELD_IS_SAVED : HELD_HAS_DIRECTORY, s->arena);

    return answer.code == 0 || fail(s, answer.code, answer.message);
}

static bool update_lists(struct sync *s, const struct launch *l, bool is_leaving)
{
    const struct metadata_source source = {.domain = s->domain,
                                           .kept = l->kept.path,
                                           .libvirt_root =
                                               guest_libvirt_root(l->guest->uri, s->arena),
                                           .node = s->node,
                                           .has_lists = s->has_lists};
    struct metadata_status status;

    if (!s->has_lists && !store_firmware(s, l))
        return false;
    if (!metadata_update_while_off(&source, is_leaving, &status))
        return fail(s, ERROR_RESOURCE_FAILED,
                    arena_printf(s->arena, "%s",
                                 status.problem[0] != '\0'
                                     ? status.problem
                                     : "libvirt does not list the guest's snapshots"));
    sync_note_lists(s);
    return true;
}

static bool hand_in_device_changes(struct sync *s, struct launch *l)
{
    const char *before = xml_print(l->devices.record);

    if (!sync_hand_in_device_changes(s, &l->devices))
        return false;
    /* By these two, the directory is found after the guest was renamed. */
    xml_set_attribute(l->devices.record, "resource",
                      arena_printf(s->arena, "%" PRIu64, s->resource));
    xml_set_attribute(l->devices.record, "uuid", xml_text(xml_find(l->devices.definition, "uuid")));
    return store_record(s, l, before);
}

/* Fail if a start on another node would lack something that this node has not been able to store.
 */
static bool check_nothing_is_unstored(const struct guest *g, struct sync *s)
{
    const struct xml *definition = xml_parse(sync_definition(s), s->arena, NULL);
    const char *what = NULL;

    if (s->has_lists || definition == NULL)
        return true;
    if (metadata_has_unrecorded_entry(s->domain, NULL))
        what = "snapshots or checkpoints";
    for (enum firmware_part part = 0; part < FIRMWARE_PARTS; part++)
        if (firmware_was_never_stored(firmware_file(g, definition, part), s->arena))
            what = firmware_label(part);
    return what == NULL ||
           fail(s, ERROR_NOT_FOUND,
                arena_printf(s->arena,
                             "only %s has the guest's %s, since StatePath cannot be used; bring "
                             "the guest online on that node before any other",
                             s->node, what));
}

/* libvirt cannot be kept from taking a snapshot. So warn at once that the next start is refused. */
static bool check_saved_state_fits(struct guest *g, struct sync *s, const struct launch *l)
{
    const char *disk = devices_find_disk_replaced_while_off(&l->devices, actual_read_saved(g));

    return disk == nullptr ||
           fail(
               s, ERROR_INVALID_STATE,
               arena_printf(s->arena,
                            "the guest was saved with the disk %s, which a snapshot or an edit has "
                            "replaced or removed; undo that, or bring it online with --set "
                            "vm=discard-state",
                            disk));
}

bool stopped_guest_update_records(struct guest *g, struct sync *s)
{
    struct resumption from;
    struct launch l;

    if (!is_stopped_here(s))
        return true;
    if (!open_records(g, s, &from, &l))
        return check_nothing_is_unstored(g, s);
    return hand_in_device_changes(s, &l) && have_cluster_record_files(s, &from) &&
           update_lists(s, &l, false) && check_saved_state_fits(g, s, &l);
}

bool stopped_guest_store_before_leaving(struct guest *g, struct sync *s)
{
    struct resumption from;
    struct launch l;

    if (strcmp(s->held.defined_on, s->node) != 0 || !is_stopped_here(s))
        return true;
    if (open_records(g, s, &from, &l) &&
        (!have_cluster_record_files(s, &from) || !update_lists(s, &l, true)))
        return false;
    /* The image would be deleted with libvirt's copy of the definition. */
    return virDomainHasManagedSaveImage(s->domain, 0) != 1 ||
           fail(s, ERROR_INVALID_STATE,
                "libvirt on the guest's former owner has a managed save image; move the group "
                "back, or run virsh managedsave-remove there");
}

bool stopped_guest_check_lists_are_recorded(struct guest *g, struct sync *s, bool had_claim)
{
    struct resumption from;
    struct launch l;

    if ((s->has_lists && had_claim) || !is_stopped_here(s) ||
        !metadata_has_unrecorded_entry(s->domain, NULL))
        return true;
    if (find_records(g, s, &from, &l) ? !metadata_has_unrecorded_entry(s->domain, l.kept.path)
                                      : s->has_lists)
        return true;
    return fail(s, ERROR_INVALID_STATE,
                arena_printf(s->arena,
                             "libvirt on %s keeps its copy of the guest, whose snapshots or "
                             "checkpoints may be missing elsewhere; run the guest on that node "
                             "once, or undefine it there to forget them",
                             s->node));
}

bool stopped_guest_hand_back(struct guest *g, struct sync *s)
{
    struct resumption from;
    struct launch l;

    if (!is_stopped_here(s))
        return true;
    if (!open_records(g, s, &from, &l))
        return fail(s, ERROR_NOT_FOUND,
                    "cannot use the guest's files in StatePath; mount that directory, or bring the "
                    "guest online first");
    if (from.source != nullptr)
        return fail(s, ERROR_INVALID_STATE,
                    "the guest has a saved state, which libvirt would not resume; bring the guest "
                    "online first");
    const char *problem = launch_restore_firmware(&l, l.devices.definition);

    return problem == NULL || fail(s, ERROR_RESOURCE_FAILED, problem);
}
