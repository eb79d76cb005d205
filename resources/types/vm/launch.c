#include "resources/types/vm/launch.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "resources/schema/quote.h"
#include "resources/types/vm/definition.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/ownership.h"
#include "resources/types/vm/record/base_images.h"
#include "resources/types/vm/record/firmware.h"
#include "resources/types/vm/record/media.h"
#include "resources/types/vm/transfer.h"

enum { LOCK_RETRY_MS = 3000 };

static const char *resource_id(struct driver *d)
{
    return arena_printf(&d->call, "%" PRIu64, d->id);
}

struct launch launch_read_definition(const struct resumption *r)
{
    struct driver *d = r->guest->driver;
    const char *given = driver_text(d, "Domain");
    struct launch l = {.guest = r->guest};

    l.devices.held_version = r->guest->held_version;
    l.devices.definition = r->guest->held_version != 0
                               ? xml_parse(r->guest->held_xml, &d->call, NULL)
                               : definition_read(given, r->guest->domain, &d->call);
    l.kept = boot_state_dir_find(r, xml_text(xml_find(l.devices.definition, "uuid")));
    l.devices.place = definition_location_id(given, driver_text(d, "StatePath"), d->node);
    l.devices.has_gap = l.kept.has_gap;
    l.devices.record = read_device_record(l.kept.path, &d->call);
    if (l.devices.record == NULL) {
        l.unread = arena_printf(&d->call, "cannot read %s/" KEPT_RECORD ": %s", l.kept.path,
                                strerror(errno));
        l.devices.record = read_device_record(NULL, &d->call);
    } else if (!xml_is(l.devices.record, "resource", resource_id(d)) &&
               !xml_is(l.devices.record, DEVICES_VERSION, "")) {
        /* An operator has brought the record from another resource. */
        xml_set_attribute(l.devices.record, DEVICES_VERSION, "");
    }
    return l;
}

bool launch_lacks_directory(const struct launch *l, const struct resumption *r)
{
    const struct driver *d = l->guest->driver;
    /* The order of the start shows a former run even if the daemon does not answer. */
    bool is_recorded = l->guest->files != GUEST_FILES_UNKNOWN ||
                       (d->last_run != 0 && d->state_paths != nullptr && d->state_paths->len > 0 &&
                        d->state_paths->items[0].str[0] == '/');
    bool has_records = l->kept.path != nullptr && !l->kept.has_gap;

    return l->kept.stray != nullptr ||
           (is_recorded && r->unseen != nullptr && r->source == nullptr &&
            (!has_records || l->guest->files == GUEST_FILES_SAVED));
}

enum driver_outcome launch_refuse_unseen_directory(const struct launch *l,
                                                   const struct resumption *r)
{
    if (l->kept.stray != nullptr)
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_INVALID_STATE,
            "%s is from before the cluster was restored or rebuilt, and may have the "
            "guest's UEFI variables, TPM state and newest disks; move it into "
            "StatePath to boot with these, or remove it",
            l->kept.stray);
    return driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_FOUND,
                             "this node does not see the guest's directory %s; mount its storage. "
                             "If that is lost, create the directory: the guest then boots without "
                             "its saved memory, UEFI variables and TPM state",
                             r->unseen);
}

/* STORED(0.5.0): the record did not name the node. */
bool launch_follows_run_elsewhere(const struct launch *l)
{
    const struct driver *d = l->guest->driver;
    const char *node = xml_get(l->devices.record, "node");

    return d->last_run != 0 && (l->kept.path == nullptr || l->kept.has_gap ||
                                (node[0] != '\0' && strcmp(node, d->node) != 0));
}

static const char *mac_of(const struct xml *interface)
{
    return xml_get(xml_find(interface, "mac"), "address");
}

static bool has_mac(const struct xml *domain, const char *mac)
{
    for (const struct xml *e = xml_find(domain, "devices/interface"); e != NULL; e = xml_next(e))
        if (strcasecmp(mac_of(e), mac) == 0)
            return true;
    return false;
}

/* Compare only the defined attributes of a NIC's <source>: libvirt adds more while it runs. */
static bool has_same_source(const struct xml *defined, const struct xml *last)
{
    const struct xml *source = xml_find(defined, "source");

    if (source == NULL)
        return xml_is(last, "type", xml_get(defined, "type"));
    for (const struct xml_attribute *a = source->attributes; a != NULL; a = a->next)
        if (!xml_is(xml_find(last, "source"), a->name, a->value))
            return false;
    return true;
}

/* Get an unused MAC address from the last run, on the network of `like` unless that is NULL; NULL:
 * none. An address that an administrator has removed from the definition does not count. */
static const char *find_unused_mac(const struct xml *domain, const struct xml *record,
                                   const struct xml *like)
{
    for (const struct xml *e = xml_find(record, "device"); e != NULL; e = xml_next(e)) {
        const struct xml *last = xml_find(e, "now/interface");

        if (last != NULL && xml_find(e, "known-in") == NULL && !has_mac(domain, mac_of(last)) &&
            (like == NULL || has_same_source(like, last)))
            return mac_of(last);
    }
    return NULL;
}

static void restore_macs(struct xml *domain, const struct xml *record, bool by_source)
{
    for (struct xml *e = xml_find(domain, "devices/interface"); e != NULL; e = xml_next(e)) {
        const char *address = find_unused_mac(domain, record, by_source ? e : NULL);
        struct xml *mac = xml_find(e, "mac");

        if (address != NULL && mac_of(e)[0] == '\0')
            xml_set_attribute(mac != NULL ? mac : xml_add(e, "mac"), "address", address);
    }
}

/* libvirt also takes the UUID from the SMBIOS data, and refuses two that differ. */
static const char *choose_uuid(const struct xml *domain, const struct xml *record)
{
    for (const struct xml *info = xml_find(domain, "sysinfo"); info != NULL; info = xml_next(info))
        for (const struct xml *e = xml_find(info, "system/entry"); e != NULL; e = xml_next(e))
            if (xml_is(e, "name", "uuid"))
                return e->text;
    return xml_get(record, "uuid");
}

/* Complete `domain` from the `record` of devices.h, which must be in the same arena, if the guest's
 * XML file leaves out the UUID or MAC addresses. libvirt would invent new ones at each boot, and
 * the guest's network configuration would no longer match. */
static void restore_uuid_and_macs(struct xml *domain, const struct xml *record)
{
    if (xml_find(domain, "uuid") == NULL && !xml_is(record, "uuid", ""))
        xml_add(domain, "uuid")->text = choose_uuid(domain, record);
    restore_macs(domain, record, true);
    restore_macs(domain, record, false); /* Also reuse MACs whose network was edited. */
}

struct xml *launch_compose_definition(const struct launch *l, const char **ret_changes)
{
    struct xml *domain = devices_apply_to_definition(&l->devices, ret_changes);

    if (domain != NULL)
        restore_uuid_and_macs(domain, l->devices.record);
    return domain;
}

/* Get the path that the NVRAM file `last` has for the guest's present name. libvirt derives the
 * file's name from the guest's, unless the definition has one. */
static const char *nvram_path_after_rename(const char *last, const struct xml *domain)
{
    const char *file = basename(last), *ending = strstr(file, "_VARS.");

    if (ending == nullptr && strstr(file, ".json") != nullptr) /* The file of a <varstore>. */
        ending = ".json";
    if (ending == NULL)
        return last;
    return arena_printf(domain->arena, "%.*s%s%s", (int)(file - last), last,
                        xml_text(xml_find(domain, "name")), ending);
}

/* Get where to restore the TPM state or UEFI variables; "" if the guest no longer has them. */
static const char *firmware_destination(const struct launch *l, const struct xml *domain,
                                        enum firmware_part part)
{
    const char *path = firmware_path(domain, part);
    const char *last = xml_get(l->devices.record, firmware_file_name(part));

    if (part == FIRMWARE_NVRAM) {
        const char *chosen = nvram_path_after_rename(last, domain);

        if (path[0] == '\0' || strcmp(path, chosen) == 0)
            return chosen;
    }
    /* Another file name means another TPM version, or variables for other firmware. */
    return last[0] == '\0' || strcmp(basename(path), basename(last)) == 0 ? path : "";
}

static const char *restore_firmware(const struct launch *l, const struct xml *domain,
                                    const struct ownership *owner)
{
    struct arena *a = &l->guest->driver->call;

    for (enum firmware_part part = 0; l->kept.path != NULL && part < FIRMWARE_PARTS; part++) {
        const char *path = firmware_destination(l, domain, part);
        const char *seen = arena_printf(a, "%s%s", guest_libvirt_root(l->guest->uri, a), path);

        if (path[0] == '\0')
            continue;
        if (!firmware_restore(part, seen, &l->kept, a))
            return arena_printf(a, "cannot copy the guest's %s from %s to %s: %s",
                                firmware_label(part), l->kept.path, path, strerror(errno));
        if (part == FIRMWARE_NVRAM)
            ownership_grant_write(owner, seen);
    }
    return NULL;
}

const char *launch_restore_firmware(const struct launch *l, const struct xml *domain)
{
    const struct ownership owner = get_domain_uid_and_gid(l->guest->connection, domain);

    return restore_firmware(l, domain, &owner);
}

/* A start puts its XML in the place of a persistent definition, and libvirt puts the definition
 * back when it stops the guest. It omits that if the start fails in its first checks, as for an
 * unknown CPU feature or a missing /dev/kvm. From then on it accepts each new definition, but keeps
 * the former one. A start that fails a little later, for a disk that cannot exist, ends that. */
static void reinstate_persistent_definition(const struct guest *g, const struct xml *failed)
{
    struct arena *a = &g->driver->call;
    char uuid[VIR_UUID_STRING_BUFLEN];

    driver_progress(CONNECTION_CALL_MS, "libvirt");
    if (g->domain == NULL || virDomainIsPersistent(g->domain) != 1 ||
        virDomainIsActive(g->domain) != 0 || virDomainGetUUIDString(g->domain, uuid) != 0)
        return;
    struct xml *doomed =
        xml_parse("<domain type='qemu'><memory>1024</memory><os/><devices>"
                  "<disk type='file'><source file='/dev/null/none'/><target dev='vda'/></disk>"
                  "</devices></domain>",
                  a, NULL);

    xml_add(doomed, "name")->text = g->name;
    xml_add(doomed, "uuid")->text = uuid;
    xml_copy(xml_find(doomed, "os"), xml_find(failed, "os/type"));
    xml_copy(xml_find(doomed, "devices"), xml_find(failed, "devices/emulator"));
    virDomainPtr started =
        virDomainCreateXML(g->connection, xml_print(doomed), VIR_DOMAIN_START_PAUSED);

    if (started != NULL) {
        virDomainDestroy(started);
        virDomainFree(started);
    }
}

/* Retry a boot while a disk is locked: a file server keeps a dead node's locks for a while. Do not
 * retry a restore: a saved guest leaves no locks, so something else is writing the disks. */
static enum transfer_result retry_while_disk_locked(const struct transfer *t,
                                                    char error[CONNECTION_ERROR_BYTES])
{
    uint64_t until_ms = driver_clock_ms() + t->limit_ms;
    enum transfer_result result = transfer_run(t, error);

    if (result != TRANSFER_LOCKED || t->kind == TRANSFER_RESTORE)
        return result;
    driver_log("waiting for the lock on a disk of the guest: %s", error);
    driver_report_notice(
        TOPIC_STALLED, NOTICE_WARNING,
        "waiting for the lock on a disk of the guest; another process uses the disk, "
        "or the file server still keeps the lock of a dead node");
    while (result == TRANSFER_LOCKED && driver_clock_ms() + LOCK_RETRY_MS < until_ms) {
        driver_progress(LOCK_RETRY_MS, "the lock on a disk of the guest");
        poll(NULL, 0, LOCK_RETRY_MS);
        result = transfer_run(t, error);
    }
    driver_drop_notice(TOPIC_STALLED);
    return result;
}

static enum driver_outcome fail_to_create(const struct launch *l, enum transfer_result result,
                                          const char *saved, const char *error)
{
    const char *changes;

    if (saved != NULL)
        return driver_fail(
            ERROR_RESOURCE_FAILED,
            "cannot restore the guest: %s; its state is kept in %s: to boot without it, use --set "
            "vm=discard-state",
            error, saved);
    if (result == TRANSFER_LOCKED)
        return driver_fail(
            ERROR_RESOURCE_FAILED,
            "a disk of the guest is still locked after TransferTimeout; if the guest "
            "runs nowhere, release the lock on the file server: %s",
            error);
    driver_fail(ERROR_RESOURCE_FAILED, "cannot start the guest: %s", error);
    devices_apply_to_definition(&l->devices, &changes);
    if (changes[0] != '\0')
        driver_append_answer("; remove %s/" KEPT_RECORD
                             " to boot without the changes of its last run: %s",
                             l->kept.path, changes);
    return DRIVER_FAILED;
}

static void eject_missing_media(const struct xml *domain)
{
    for (struct xml *e = xml_find(domain, "devices/disk"); e != NULL; e = xml_next(e)) {
        if (!media_is_missing(e))
            continue;
        driver_log("starting with an empty CD drive, because %s is missing", media_path(e));
        media_eject(e);
    }
}

static void report_starting_qemu(const void *guest)
{
    const struct guest *g = guest;

    driver_report_helper(HELPER_WORKER, qemu_pid(g->uri, g->name));
}

static enum driver_outcome create_guest(const struct launch *l, struct xml *domain,
                                        const char *saved)
{
    const struct guest *g = l->guest;
    const struct ownership owner = get_domain_uid_and_gid(g->connection, domain);
    const char *original = xml_print(domain), *unfixed;
    struct transfer t = {.kind = saved != NULL ? TRANSFER_RESTORE : TRANSFER_CREATE,
                         .connection = g->connection,
                         .text = saved,
                         .limit_ms = driver_number(g->driver, "TransferTimeout"),
                         .on_progress = report_starting_qemu,
                         .data = g};
    char error[CONNECTION_ERROR_BYTES];
    enum transfer_result result;

    if (base_images_check(l->kept.path, domain) != DRIVER_DONE)
        return DRIVER_NOWHERE;
    eject_missing_media(domain);
    firmware_make_tpm_persistent(domain, l->devices.record);
    const char *problem = restore_firmware(l, domain, &owner);

    if (problem != NULL)
        return driver_set_answer(DRIVER_NOT_HERE, error_from_errno(errno), "%s", problem);
    unfixed = xml_print(domain);
    chown_guest_images(g->connection, &owner, domain);
    t.xml = xml_print(domain);
    if (saved != NULL && strcmp(t.xml, original) == 0)
        t.xml = NULL;
    result = retry_while_disk_locked(&t, error);
    /* Holdfast's additions to the XML must not keep a guest from starting. For example,
     * relabel='no' also skips backing files, which the guest's user may be unable to read. */
    if (result == TRANSFER_FAILED && t.xml != NULL &&
        (saved != NULL || strcmp(t.xml, unfixed) != 0)) {
        driver_log("trying again, with libvirt setting the owner of the disks: %s", error);
        t.xml = saved != NULL ? NULL : unfixed;
        result = retry_while_disk_locked(&t, error);
    }
    if (result == TRANSFER_FAILED)
        reinstate_persistent_definition(g, domain);
    return result == TRANSFER_DONE ? DRIVER_DONE : fail_to_create(l, result, saved, error);
}

static enum driver_outcome refuse_changed_guest(const struct guest *g, const char *what,
                                                const char *value, const char *cause)
{
    return driver_set_answer(
        DRIVER_NOWHERE, ERROR_INVALID_STATE,
        "the guest was saved with the %s %s, which %s or an edit has replaced or removed; the "
        "state is kept: undo that change, or boot without the state: holdfast resource online "
        "--set vm=discard-state %s",
        what, value, cause, shell_operand(g->driver->resource).text);
}

enum driver_outcome launch_guest_paused(const struct launch *l, const char *saved)
{
    const struct guest *g = l->guest;
    const char *changes;
    struct xml *domain;

    driver_progress(CONNECTION_CALL_MS, "libvirt, and the files of the guest");
    if (saved != NULL) {
        domain = definition_parse(
            virDomainSaveImageGetXMLDesc(g->connection, saved, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE),
            &g->driver->call);
        const char *replaced = devices_find_disk_replaced_while_off(&l->devices, domain);

        if (domain != nullptr && strcmp(xml_text(xml_find(domain, "name")), g->name) != 0)
            return refuse_changed_guest(g, "name", xml_text(xml_find(domain, "name")), "a rename");
        if (replaced != NULL) /* The guest would write below a snapshot, or to another's disk. */
            return refuse_changed_guest(g, "disk", replaced, "a snapshot");
        return domain != NULL
                   ? create_guest(l, domain, saved)
                   : fail_to_create(l, TRANSFER_FAILED, saved,
                                    quote_private(virGetLastErrorMessage(), &g->driver->call));
    }
    if (l->unread != NULL)
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_INVALID_DATA,
            "%s; remove that file if the libvirt definition lists the guest's current disks",
            l->unread);
    domain = launch_compose_definition(l, &changes);
    if (domain == NULL)
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_FOUND,
                                 "cannot read the definition of guest %s on this node", g->name);
    if (changes[0] != '\0')
        driver_log("booting with device changes that are not in the guest's definition: %s",
                   changes);
    return create_guest(l, domain, NULL);
}

void launch_record_devices(const struct launch *l, enum guest_event event)
{
    struct guest *g = l->guest;
    struct arena *a = &g->driver->call;
    char error[CONNECTION_ERROR_BYTES];
    const struct xml *live = guest_look_up(g, error) ? definition_read_live(g->domain, a) : NULL;

    if (live == NULL)
        return;
    devices_update_record(&l->devices, live, event);
    devices_record_backing_files(&l->devices, definition_read_detailed(g->domain, a));
    xml_set_attribute(l->devices.record, "resource", resource_id(g->driver));
    xml_set_attribute(l->devices.record, "node", g->driver->node);
    xml_set_attribute(l->devices.record, "uuid", xml_text(xml_find(live, "uuid")));
    file_write(arena_printf(a, "%s/" KEPT_RECORD, l->kept.path), xml_print(l->devices.record));
}

enum driver_outcome take_over_boot_state_dir(struct launch *l)
{
    struct driver *d = l->guest->driver;
    const char *path = boot_state_dir_path(l->guest, d->properties);

    driver_progress(CONNECTION_CALL_MS, "the directory %s", path);
    if (!guest_create_directory(l->guest, d->properties))
        return driver_set_answer(DRIVER_NOT_HERE, error_from_errno(errno),
                                 "cannot create %s: %s; make StatePath writable",
                                 guest_state_dir(l->guest, d->properties).dir, strerror(errno));
    if (!boot_state_dir_move(l->kept.path, path, &d->call) && l->kept.path != NULL)
        return driver_set_answer(DRIVER_NOT_HERE, error_from_errno(errno),
                                 "cannot move %s to %s: %s; make it writable", l->kept.path, path,
                                 strerror(errno));
    l->kept.path = path;
    return DRIVER_DONE;
}
