#include "resources/types/vm/record/devices.h"

#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "resources/types/vm/record/media.h"

#define NO_SOURCE "no source"

/* Elements whose live changes are not recorded: another node may be unable to provide them. */
static const char *const unkept[] = {"vcpu",  "memory", "hostdev", "filesystem",
                                     "shmem", "rng",    "vsock",   NULL};

/* ---------------------------------------------------------------- one device */

/* Get a key that identifies a device in its guest; NULL if its kind is not recorded. */
static const char *device_key(const struct xml *e)
{
    const char *id = "";

    if (strcmp(e->name, "disk") == 0)
        id = xml_get(xml_find(e, "target"), "dev");
    else if (strcmp(e->name, "interface") == 0)
        id = xml_get(xml_find(e, "mac"), "address");
    else if (strcmp(e->name, "controller") == 0 && xml_is(e, "type", "scsi"))
        id = xml_is(e, "index", "") ? "0" : xml_get(e, "index");
    return id[0] != '\0' ? arena_printf(e->arena, "%s %s", e->name, id) : NULL;
}

/* Get the file, device or network behind a guest device or backing store; "" for NULL. */
static const char *device_source(const struct xml *e)
{
    static const char *const names[] = {"network", "bridge", "file", "dev", "dir", "name", NULL};
    const struct xml *source = xml_find(e, "source");

    if (e == NULL)
        return "";
    if (!xml_is(source, "volume", ""))
        return arena_printf(e->arena, "%s/%s", xml_get(source, "pool"), xml_get(source, "volume"));
    for (const char *const *name = names; *name != NULL; name++)
        if (!xml_is(source, *name, ""))
            return xml_get(source, *name);
    return NO_SOURCE;
}

static bool same_source(const struct xml *a, const struct xml *b)
{
    return strcmp(device_source(a), device_source(b)) == 0;
}

/* A start or a migration leaves such a drive empty. Nobody has ejected the image of `intended`. */
static bool is_empty_for_lack_of_image(const struct xml *drive, const struct xml *intended)
{
    return strcmp(device_source(drive), NO_SOURCE) == 0 && media_is_missing(intended);
}

const char *devices_disk_path(const struct xml *disk)
{
    return xml_get(xml_find(disk, "source"), xml_is(disk, "type", "block") ? "dev" : "file");
}

static struct xml *first_child(const struct xml *e, const char *path)
{
    const struct xml *list = xml_find(e, path);

    return list != NULL ? list->children : NULL;
}

static bool device_matches_entry(const struct xml *device, const struct xml *entry)
{
    const char *key = device_key(device);

    return key != NULL && strcasecmp(key, xml_get(entry, "key")) == 0;
}

static struct xml *find_device(const struct xml *domain, const struct xml *entry)
{
    struct xml *e = first_child(domain, "devices");

    while (e != NULL && !device_matches_entry(e, entry))
        e = e->next;
    return e;
}

static struct xml *find_device_entry(const struct xml *record, const struct xml *device)
{
    struct xml *entry = xml_find(record, "device");

    while (entry != NULL && !device_matches_entry(device, entry))
        entry = xml_next(entry);
    return entry;
}

static bool entry_has_child(const struct xml *entry, const char *name, const char *text)
{
    for (const struct xml *e = xml_find(entry, name); e != NULL; e = xml_next(e))
        if (strcmp(e->text, text) == 0)
            return true;
    return false;
}

static void entry_add_child(struct xml *entry, const char *name, const char *text)
{
    if (!entry_has_child(entry, name, text))
        xml_add(entry, name)->text = text;
}

/* ------------------------------------------------------------------ applying */

/* Like find_device(), but also finds a disk to which an edit has given a new target. */
static struct xml *find_defined_device(const struct xml *domain, const struct xml *entry)
{
    const struct xml *now = xml_find(entry, "now/disk");
    struct xml *e = find_device(domain, entry);

    if (e != NULL || now == NULL)
        return e;
    for (e = xml_find(domain, "devices/disk"); e != NULL; e = xml_next(e))
        if (find_device_entry(entry->parent, e) == NULL &&
            (same_source(e, now) || entry_has_child(entry, "former", device_source(e))))
            break;
    return e;
}

static bool definition_has_agreed(const struct devices *d, const struct xml *entry)
{
    return d->held_version != 0 ? xml_find(entry, "known-in") != NULL
                                : entry_has_child(entry, "known-in", d->place);
}

/* An image that is newer than the recorded one has been restored, or created, since. */
static bool disk_is_rolled_back(const struct devices *d, const struct xml *now,
                                const struct xml *defined)
{
    struct stat of_now, of_defined;

    if (d->held_version >= strtoull(xml_get(d->record, DEVICES_VERSION), NULL, 10) ||
        xml_find(now, "readonly") != NULL || xml_find(now, "transient") != NULL ||
        stat(devices_disk_path(now), &of_now) != 0)
        return false;
    return stat(devices_disk_path(defined), &of_defined) != 0 || !S_ISREG(of_defined.st_mode) ||
           !S_ISREG(of_now.st_mode) || of_defined.st_mtime <= of_now.st_mtime;
}

static bool defined_device_is_stale(const struct devices *d, const struct xml *entry)
{
    const struct xml *now = first_child(entry, "now"),
                     *defined = find_defined_device(d->definition, entry);
    const char *path = devices_disk_path(now);
    struct stat of_now, of_defined;

    if (same_source(now, defined))
        return false;
    if (disk_is_rolled_back(d, now, defined))
        return true;
    if (!entry_has_child(entry, "former", device_source(defined)) ||
        definition_has_agreed(d, entry))
        return false;
    /* A CD image that only the former node has must not prevent a failover. */
    if (access(path, F_OK) != 0)
        return path[0] == '\0' || xml_find(now, "readonly") == NULL;
    /* If an unrecorded run of the guest has written to the base image, the overlay is invalid. */
    return !d->has_gap || stat(path, &of_now) != 0 ||
           stat(devices_disk_path(defined), &of_defined) != 0 ||
           of_defined.st_mtime <= of_now.st_mtime;
}

static bool has_stale_backing_chain(const struct xml *defined, const struct xml *entry)
{
    const struct xml *now = first_child(entry, "now");

    if (!same_source(defined, now))
        return false;
    while (defined != NULL && same_source(defined, now)) {
        defined = xml_find(defined, "backingStore");
        now = xml_find(now, "backingStore");
    }
    return xml_find(defined, "source") != NULL &&
           entry_has_child(entry, "former", device_source(defined));
}

/* Replace only the disk's source and format; its other settings stay as defined. */
static void replace_source(struct xml *disk, const struct xml *now)
{
    static const char *const parts[] = {"source", "backingStore", "auth", "encryption", NULL};
    const char *format = xml_get(xml_find(now, "driver"), "type");
    struct xml *driver = xml_find(disk, "driver");

    xml_set_attribute(disk, "type", xml_get(now, "type"));
    if (format[0] != '\0')
        xml_set_attribute(driver != NULL ? driver : xml_add(disk, "driver"), "type", format);
    for (const char *const *part = parts; *part != NULL; part++) {
        xml_remove_all(disk, *part);
        xml_copy(disk, xml_find(now, *part));
    }
}

/* The device keeps its bus address, unless the definition has since given it to another. */
static void attach_device(struct xml *devices, const struct xml *now)
{
    struct xml *added = xml_copy(devices, now);
    const char *address = xml_print(xml_find(now, "address"));

    xml_remove_all(added, "boot");
    for (const struct xml *e = devices->children; e != added; e = e->next)
        if (strcmp(xml_print(xml_find(e, "address")), address) == 0)
            xml_remove_all(added, "address");
}

static const char *describe_change(const struct xml *entry)
{
    const struct xml *now = first_child(entry, "now");
    const char *key = xml_get(entry, "key");

    if (now == NULL)
        return arena_printf(entry->arena, "%s is detached", key);
    if (strcmp(now->name, "disk") != 0 && strcmp(device_source(now), NO_SOURCE) == 0)
        return arena_printf(entry->arena, "%s is attached", key);
    return arena_printf(entry->arena, "%s has %s", key, device_source(now));
}

struct xml *devices_apply_to_definition(const struct devices *d, const char **ret_changes)
{
    struct xml *domain = xml_copy(NULL, d->definition), *devices = xml_find(domain, "devices");
    const char *changes = "";

    for (const struct xml *entry = xml_find(d->record, "device"); entry != NULL;
         entry = xml_next(entry)) {
        const struct xml *now = first_child(entry, "now");
        struct xml *defined = find_defined_device(domain, entry);

        /* Without <backingStore>, libvirt reads the backing chain from the images. */
        if (has_stale_backing_chain(defined, entry))
            xml_remove_all(defined, "backingStore");
        if (devices == NULL || !defined_device_is_stale(d, entry))
            continue;
        if (now != NULL && defined != NULL && strcmp(now->name, "disk") == 0) {
            replace_source(defined, now);
        } else {
            xml_remove(defined);
            if (now != NULL)
                attach_device(devices, now);
        }
        changes = arena_printf(entry->arena, "%s%s%s", changes, changes[0] != '\0' ? ", " : "",
                               describe_change(entry));
    }
    if (ret_changes != NULL)
        *ret_changes = changes;
    return domain;
}

/* ----------------------------------------------------------------- observing */

static void add_device_entries(struct xml *record, const struct xml *live)
{
    for (const struct xml *e = first_child(live, "devices"); e != NULL; e = e->next)
        if (device_key(e) != NULL && find_device_entry(record, e) == NULL)
            xml_set_attribute(xml_add(record, "device"), "key", device_key(e));
}

/* Drop relabel='no': each start decides again which files libvirt leaves alone (ownership.h). */
static void drop_dac_labels(const struct xml *disk)
{
    for (; disk != NULL; disk = xml_find(disk, "backingStore"))
        for (struct xml *e = xml_find(disk, "source/seclabel"); e != NULL; e = xml_next(e))
            if (xml_is(e, "model", "dac") && xml_is(e, "relabel", "no"))
                xml_remove(e);
}

static void record_current_device(struct xml *entry, const struct xml *device)
{
    struct xml *now = xml_find(entry, "now");

    if (now == NULL)
        now = xml_add(entry, "now");
    now->children = NULL;
    xml_remove_all(xml_copy(now, device), "mirror");
    drop_dac_labels(now->children);
}

/* The backing files reveal snapshots that no driver has seen, such as one of a guest that was off.
 * libvirt has written that one only to the definition on its own node. */
void devices_record_backing_files(const struct devices *d, const struct xml *detailed)
{
    if (d->held_version != 0)
        return;
    for (const struct xml *disk = xml_find(detailed, "devices/disk"); disk != NULL;
         disk = xml_next(disk)) {
        struct xml *entry = find_device_entry(d->record, disk);

        if (entry == NULL || xml_find(disk, "transient") != NULL ||
            !same_source(first_child(entry, "now"), disk))
            continue;
        for (const struct xml *e = xml_find(disk, "backingStore"); xml_find(e, "source") != NULL;
             e = xml_find(e, "backingStore"))
            entry_add_child(entry, "former", device_source(e));
    }
}

/* Return whether a difference between the recorded and the running device must be preserved. */
static bool device_change_must_be_kept(const struct devices *d, const struct xml *entry,
                                       const struct xml *device, bool is_boot)
{
    if (is_empty_for_lack_of_image(device, first_child(entry, "now")))
        return false;
    if (is_boot) /* Keep only earlier live changes: the nodes' XML may differ on purpose. */
        return xml_find(entry, "former") != NULL;
    if (xml_find(d->record, "booted") != NULL)
        return true;
    /* The boot was not recorded, so keep only added disks: libvirt itself adds other devices. */
    return strncmp(xml_get(entry, "key"), "disk ", 5) == 0 &&
           find_device(d->definition, entry) == NULL;
}

static const char *hardware_amount_as_text(const struct xml *domain, const char *name,
                                           struct arena *a)
{
    const struct xml *setting = xml_find(domain, name);
    unsigned count = 0;

    if (setting != NULL)
        return xml_is(setting, "current", "") ? setting->text : xml_get(setting, "current");
    for (const struct xml *e = first_child(domain, "devices"); e != NULL; e = e->next)
        count += strcmp(e->name, name) == 0;
    return arena_printf(a, "%u", count);
}

static const char *format_held_version(const struct devices *d)
{
    return arena_printf(d->record->arena, "%" PRIu64, d->held_version);
}

static void record_definition_at_boot(const struct devices *d, struct xml *booted)
{
    booted->children = NULL;
    xml_copy(booted, d->definition);
    if (d->held_version != 0)
        xml_set_attribute(booted, "version", format_held_version(d));
}

static void record_hardware_at_boot(const struct devices *d, const struct xml *live)
{
    struct xml *booted;

    xml_remove_all(d->record, "booted");
    booted = xml_add(d->record, "booted");
    record_definition_at_boot(d, booted);
    for (const char *const *name = unkept; *name != NULL; name++)
        xml_set_attribute(booted, *name, hardware_amount_as_text(live, *name, d->record->arena));
}

void devices_update_record(const struct devices *d, const struct xml *live, enum guest_event event)
{
    bool is_boot = event == GUEST_BOOTED;
    const struct xml *asked = is_boot ? devices_apply_to_definition(d, NULL) : NULL;

    add_device_entries(d->record, live);
    for (struct xml *entry = xml_find(d->record, "device"); entry != NULL;
         entry = xml_next(entry)) {
        const struct xml *device = find_device(live, entry), *before = first_child(entry, "now");

        if (!same_source(before, device)) {
            if (device_change_must_be_kept(d, entry, device, is_boot))
                entry_add_child(entry, "former", device_source(before));
            xml_remove_all(entry, "known-in");
        }
        record_current_device(entry, device);
        if (asked != NULL && !same_source(find_device(d->definition, entry), device))
            entry_add_child(entry, "former", device_source(find_device(d->definition, entry)));
        /* libvirt decides again at each boot whether, for example, to leave out an optional disk.
         */
        if ((asked != NULL && !same_source(find_device(asked, entry), device)) ||
            xml_find(device, "transient") != NULL)
            xml_remove_all(entry, "former");
        if (d->held_version != 0)
            xml_set_attribute(entry, "defined", device_source(find_device(d->definition, entry)));
        else if (d->definition != NULL && same_source(find_device(d->definition, entry), device))
            entry_add_child(entry, "known-in", d->place);
        if (device == NULL && xml_find(entry, "former") == NULL)
            xml_remove(entry);
    }
    if (is_boot && !xml_is(d->record, DEVICES_VERSION, "")) /* Each change now has a <former>. */
        xml_set_attribute(d->record, DEVICES_VERSION, format_held_version(d));
    if (event != GUEST_RAN_ON || xml_find(d->record, "booted") == NULL)
        record_hardware_at_boot(d, live);
    else if (d->held_version != 0 && xml_is(xml_find(d->record, "booted"), "version", ""))
        record_definition_at_boot(d, xml_find(d->record, "booted")); /* It was just handed over. */
}

void devices_forget_changes(const struct devices *d)
{
    xml_set_attribute(d->record, DEVICES_VERSION, format_held_version(d));
    for (struct xml *entry = xml_find(d->record, "device"); entry != NULL;
         entry = xml_next(entry)) {
        xml_remove_all(entry, "former");
        xml_remove_all(entry, "known-in");
        if (first_child(entry, "now") == NULL)
            xml_remove(entry);
    }
}

/* ----------------------------------------------------------------- comparing */

bool devices_have_changed(const struct devices *d, bool is_from_file)
{
    const struct xml *domain = is_from_file ? d->definition : first_child(d->record, "booted");

    for (const struct xml *entry = xml_find(d->record, "device"); entry != NULL;
         entry = xml_next(entry))
        if (xml_find(entry, "former") != NULL &&
            !same_source(find_device(domain, entry), first_child(entry, "now")))
            return true;
    return false;
}

static const char *serialize_hardware_xml(struct xml *domain)
{
    static const char *const labels[] = {"uuid", "title", "description", "metadata", NULL};

    for (const char *const *label = labels; *label != NULL; label++)
        xml_remove_all(domain, *label);
    return xml_print(domain);
}

bool devices_has_pending_edit(const struct devices *d)
{
    struct xml *booted = xml_copy(NULL, first_child(d->record, "booted"));
    struct xml *defined = xml_copy(NULL, d->definition);

    if (booted == NULL || defined == NULL ||
        xml_is(xml_find(d->record, "booted"), "version", format_held_version(d)))
        return false;
    for (const struct xml *entry = xml_find(d->record, "device"); entry != NULL;
         entry = xml_next(entry)) {
        struct xml *old = find_device(booted, entry), *edited = find_device(defined, entry);

        /* An edit that only makes the definition match the running guest is not pending. */
        if (!same_source(old, edited) &&
            (same_source(edited, first_child(entry, "now")) || defined_device_is_stale(d, entry) ||
             is_empty_for_lack_of_image(first_child(entry, "now"), edited))) {
            xml_remove(old);
            xml_remove(edited);
        }
    }
    return strcmp(serialize_hardware_xml(booted), serialize_hardware_xml(defined)) != 0;
}

const char *devices_find_unrecorded_change(const struct devices *d, const struct xml *live)
{
    const struct xml *booted = xml_find(d->record, "booted");
    struct arena *a = d->record->arena;

    for (const char *const *name = unkept; booted != NULL && *name != NULL; name++)
        if (!xml_is(booted, *name, hardware_amount_as_text(live, *name, a)) &&
            strcmp(hardware_amount_as_text(booted->children, *name, a),
                   hardware_amount_as_text(d->definition, *name, a)) == 0)
            return *name;
    return NULL;
}

const struct xml *devices_find_omitted_image(const struct devices *d)
{
    for (const struct xml *entry = xml_find(d->record, "device"); entry != NULL;
         entry = xml_next(entry))
        if (is_empty_for_lack_of_image(first_child(entry, "now"),
                                       find_device(d->definition, entry)))
            return find_device(d->definition, entry);
    return NULL;
}

const char *devices_find_lost_overlay(const struct devices *d)
{
    const struct xml *next = devices_apply_to_definition(d, NULL);

    for (const struct xml *entry = xml_find(d->record, "device"); entry != NULL;
         entry = xml_next(entry)) {
        const struct xml *now = xml_find(entry, "now/disk");

        for (const struct xml *e = xml_find(now, "backingStore"); xml_find(e, "source") != NULL;
             e = xml_find(e, "backingStore"))
            if (same_source(e, find_defined_device(next, entry)) &&
                xml_find(now, "transient") == NULL)
                return device_source(now);
    }
    return NULL;
}

const char *devices_find_replaced_disk(const struct devices *d)
{
    const struct xml *next = devices_apply_to_definition(d, NULL);

    for (const struct xml *entry = xml_find(d->record, "device"); entry != NULL;
         entry = xml_next(entry)) {
        const struct xml *now = xml_find(entry, "now/disk"),
                         *then = find_defined_device(next, entry);

        if (now != NULL && then != NULL && xml_find(now, "readonly") == NULL &&
            xml_find(now, "transient") == NULL && !same_source(now, then) &&
            !same_source(then, find_device(first_child(d->record, "booted"), entry)))
            return device_source(now);
    }
    return NULL;
}

const char *devices_find_disk_replaced_while_off(const struct devices *d, const struct xml *saved)
{
    if (d->held_version == 0)
        return NULL;
    for (const struct xml *disk = xml_find(saved, "devices/disk"); disk != NULL;
         disk = xml_next(disk)) {
        const struct xml *entry = find_device_entry(d->record, disk);
        const struct xml *defined = entry != NULL ? find_device(d->definition, entry) : NULL;

        if (entry != NULL && xml_find(disk, "readonly") == NULL && !same_source(disk, defined) &&
            !xml_is(entry, "defined", device_source(defined)) &&
            !disk_is_rolled_back(d, first_child(entry, "now"), defined))
            return device_source(disk);
    }
    return NULL;
}

const char *devices_find_overridden_image(const struct devices *d, const struct xml *disk)
{
    const struct xml *entry = find_device_entry(d->record, disk);

    if (entry == NULL || !defined_device_is_stale(d, entry))
        return "";
    return xml_get(xml_find(find_defined_device(d->definition, entry), "source"), "file");
}
