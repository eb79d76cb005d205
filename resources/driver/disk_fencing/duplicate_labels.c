#include "resources/driver/disk_fencing/duplicate_labels.h"

#include <blkid/blkid.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/error.h"
#include "resources/os/reservations/block.h"

static const struct tag {
    const char *pattern, *link_pattern; /* The forms of Device: a tag, or a /dev/disk link. */
    const char *blkid_name, *udev_name;
} tags[] = {
    {"LABEL=*", "/dev/disk/by-label/*", "LABEL", "ID_FS_LABEL_ENC"},
    {"UUID=*", "/dev/disk/by-uuid/*", "UUID", "ID_FS_UUID_ENC"},
    {"PARTLABEL=*", "/dev/disk/by-partlabel/*", "PART_ENTRY_NAME", "ID_PART_ENTRY_NAME"},
    {"PARTUUID=*", "/dev/disk/by-partuuid/*", "PART_ENTRY_UUID", "ID_PART_ENTRY_UUID"},
};

/* The label or UUID stored on a device; "" for each that is missing. */
struct identity {
    const char *value; /* The value of the tag that Device uses, such as LABEL. */
    const char *uuid;
    const char *member; /* Tells apart the devices of a multi-device file system. */
};

static const struct tag *find_blkid_tag_type(const char *device)
{
    for (size_t i = 0; i < sizeof tags / sizeof tags[0]; i++)
        if (fnmatch(tags[i].pattern, device, 0) == 0 ||
            fnmatch(tags[i].link_pattern, device, 0) == 0)
            return &tags[i];
    return NULL;
}

static const char *blkid_value(blkid_probe probe, const char *name, struct arena *a)
{
    const char *value = "";

    blkid_probe_lookup_value(probe, name, &value, NULL);
    return arena_printf(a, "%s", value);
}

static struct identity read_label_and_uuid(const char *node, const struct tag *tag, struct arena *a)
{
    blkid_probe probe = blkid_new_probe_from_filename(node);
    struct identity found = {"", "", ""};

    if (probe == NULL)
        return found;
    blkid_probe_enable_partitions(probe, 1);
    blkid_probe_set_partitions_flags(probe, BLKID_PARTS_ENTRY_DETAILS);
    if (blkid_do_safeprobe(probe) == 0)
        found = (struct identity){blkid_value(probe, tag->blkid_name, a),
                                  blkid_value(probe, "UUID", a), blkid_value(probe, "UUID_SUB", a)};
    blkid_free_probe(probe);
    return found;
}

/* Return whether udev knows the device, but not with this label or UUID. Such a device is not read:
 * an unrelated disk that hangs must not hold up a failover. */
static bool udev_shows_other_label(dev_t device, const struct tag *tag, const char *value,
                                   struct arena *a)
{
    FILE *file =
        fopen(arena_printf(a, "/run/udev/data/b%u:%u", major(device), minor(device)), "re");
    char line[1100] = "";
    bool found = false;

    if (file == NULL)
        return false;
    blkid_encode_string(value, line, sizeof line - 1);
    const char *expected = arena_printf(a, "E:%s=%s\n", tag->udev_name, line);
    while (!found && fgets(line, sizeof line, file) != NULL)
        found = strcmp(line, expected) == 0;
    fclose(file);
    return !found;
}

/* Get a name that is equal for all paths to a SCSI disk or its partition; "" if there is none. */
static const char *worldwide_name(const char *directory, struct arena *a)
{
    const char *partition = block_attribute(directory, "partition", a);
    const char *disk =
        block_attribute(directory, partition[0] != '\0' ? "../device/wwid" : "device/wwid", a);

    return disk[0] != '\0' ? arena_printf(a, "%s %s", disk, partition) : "";
}

static bool is_lvm_snapshot(const char *directory, struct arena *a)
{
    for (const char **below = block_list_dir(directory, "slaves", a); *below != NULL; below++)
        if (fnmatch("LVM-*-cow", block_attribute(*below, "dm/uuid", a), 0) == 0)
            return true;
    return false;
}

/* Return whether `other` is a separate disk that could be confused with `own`. A device with
 * holders in sysfs is only a component of another device, as with multipath, RAID and DRBD. */
static bool is_separate_disk(dev_t own, dev_t other, struct arena *a)
{
    const char *directory = block_directory(other, a), *name = worldwide_name(directory, a);

    return other != own && strtoull(block_attribute(directory, "size", a), NULL, 10) != 0 &&
           strcmp(block_attribute(directory, "dm/suspended", a), "1") != 0 &&
           *block_list_dir(directory, "holders", a) == NULL &&
           *block_list_dir(directory, "../holders", a) == NULL && !is_lvm_snapshot(directory, a) &&
           (name[0] == '\0' || strcmp(name, worldwide_name(block_directory(own, a), a)) != 0);
}

static const char *find_device_with_same_label(const char *name, dev_t number,
                                               const struct tag *tag, struct arena *a)
{
    const struct identity own = read_label_and_uuid(name, tag, a);
    struct stat file;

    if (own.value[0] == '\0')
        return NULL;
    for (const char **node = block_list_dir("", "dev", a); *node != NULL; node++) {
        if (lstat(*node, &file) != 0 || !S_ISBLK(file.st_mode) ||
            udev_shows_other_label(file.st_rdev, tag, own.value, a) ||
            !is_separate_disk(number, file.st_rdev, a))
            continue;
        const struct identity other = read_label_and_uuid(*node, tag, a);
        bool is_member = strcmp(own.uuid, other.uuid) == 0 && strcmp(own.member, other.member) != 0;

        if (strcmp(own.value, other.value) == 0 && !is_member)
            return *node;
    }
    return NULL;
}

enum driver_outcome duplicate_labels_check(struct driver *d, const char *node, dev_t number)
{
    const char *device = driver_text(d, "Device");
    const struct tag *tag = find_blkid_tag_type(device);
    const char *other =
        tag != NULL ? find_device_with_same_label(node, number, tag, &d->call) : NULL;

    if (other == NULL)
        return DRIVER_DONE;
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
        "%s matches both %s and %s, and one may be an old copy: detach or relabel "
        "the copy, or name the disk by its path in /dev/disk/by-id",
        device, node, other);
}
