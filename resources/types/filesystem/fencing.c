#include "resources/types/filesystem/fencing.h"

#include <blkid/blkid.h>
#include <endian.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/driver/disk_fencing/device_use.h"
#include "resources/driver/disk_fencing/duplicate_labels.h"
#include "resources/driver/disk_fencing/guard.h"
#include "resources/os/reservations/block.h"
#include "resources/schema/filesystem_kinds.h"

bool fencing_forbids_writes(struct driver *d)
{
    const char *options = driver_text(d, "Options");

    return d->disk.fencing != DISK_FENCING_NONE && mount_options_are_read_only(options) &&
           !mount_options_are_bind(options) && mount_needs_disk_fencing(driver_text(d, "Type"), "");
}

/* A reservation locks all other machines out and outlasts a failed start, so it must not hit a disk
 * that was named by mistake. */
static enum driver_outcome check_before_reserving(struct driver *d, struct source *s,
                                                  const struct guard *g, bool fits)
{
    const char *use = NULL;

    if (!fits)
        return driver_fail(ERROR_FILE_CORRUPT,
                           "no %s%sfile system is recognized on %s, so the disk is not reserved: "
                           "check Type, and that it is the right device and can be read; a new one "
                           "needs mkfs",
                           s->type, s->type[0] != '\0' ? " " : "", driver_text(d, "Device"));
    /* Check that the disk is unused. For fast failovers, skip this once the group reserved it. */
    if (!g->is_groups)
        use = describe_device_use(
            *block_underlying_disks(block_directory(s->device, &d->call), &d->call), &d->call);
    if (use != NULL)
        return driver_set_answer(DRIVER_NOWHERE, ERROR_BUSY,
                                 "%s is in use on this node: %s. Stop that use, or correct Device",
                                 driver_text(d, "Device"), use);
    s->is_unique = true;
    return duplicate_labels_check(d, s->name, s->device);
}

struct content {
    bool fits; /* The device has a file system that matches the property Type. */
    /* Why a disk reservation cannot protect the file system (a static string), or NULL. */
    const char *obstacle;
};

enum { BTRFS_DEVICE_COUNT = 0x10088, F2FS_SECOND_DEVICE = 0xcdd }; /* Byte offsets on the disk. */

static uint64_t read_u64_at(blkid_probe probe, off_t offset)
{
    uint64_t number;

    return pread(blkid_probe_get_fd(probe), &number, sizeof number, offset) == sizeof number
               ? le64toh(number)
               : 0;
}

static bool filesystem_spans_devices(blkid_probe probe, const char *type, const char *options)
{
    return blkid_probe_has_value(probe, "EXT_JOURNAL") || strstr(options, "logdev=") != NULL ||
           strstr(options, "rtdev=") != NULL || list_has("bcachefs,zfs_member", type) ||
           (strcmp(type, "btrfs") == 0 && read_u64_at(probe, BTRFS_DEVICE_COUNT) != 1) ||
           (strcmp(type, "f2fs") == 0 && read_u64_at(probe, F2FS_SECOND_DEVICE) != 0);
}

/* Probe only for `type`, which also saves reads. The ext4 driver also mounts ext2 and ext3. */
static void restrict_probe_to_type(blkid_probe probe, const char *type, struct arena *a)
{
    char *own[] = {arena_printf(a, "%s", type), NULL};
    char *ext[] = {(char[]){"ext2"}, (char[]){"ext3"}, (char[]){"ext4"}, NULL};

    if (blkid_known_fstype(type))
        blkid_probe_filter_superblocks_type(probe, BLKID_FLTR_ONLYIN,
                                            list_has("ext2,ext3,ext4", type) ? ext : own);
}

/* Read what is on the block device, before its disk is reserved. Blocks. */
static struct content detect_filesystem_on_device(struct driver *d, const struct source *s)
{
    blkid_probe probe = blkid_new_probe_from_filename(s->name);
    const char *type = "", *usage = "";
    struct content found = {0};

    if (probe == NULL)
        return found;
    blkid_probe_set_superblocks_flags(probe,
                                      BLKID_SUBLKS_TYPE | BLKID_SUBLKS_USAGE | BLKID_SUBLKS_UUID);
    restrict_probe_to_type(probe, s->type, &d->call);
    if (blkid_do_safeprobe(probe) == 0) {
        blkid_probe_lookup_value(probe, "TYPE", &type, NULL);
        blkid_probe_lookup_value(probe, "USAGE", &usage, NULL);
    }
    found.fits = strcmp(usage, "filesystem") == 0;
    if (list_has("gfs,gfs2,ocfs2,VMFS", type))
        found.obstacle = "has a cluster file system, to which other nodes must be able to write";
    else if (filesystem_spans_devices(probe, type, driver_text(d, "Options")))
        found.obstacle = "has a file system that extends to other devices";
    blkid_free_probe(probe);
    return found;
}

enum driver_outcome fencing_protect_device(struct driver *d, struct source *s,
                                           const struct mount_entry *found)
{
    struct guard g = {.name = s->is_image ? driver_text(d, "Device") : s->name,
                      .device = s->is_image ? 0 : s->device,
                      .is_mounted = found != NULL};
    bool mounts = found == NULL && d->question == NULL;
    struct content content = {0};
    enum driver_outcome outcome;

    if (found != NULL && !found->read_only && fencing_forbids_writes(d))
        return driver_set_answer(DRIVER_NOWHERE, ERROR_BUSY,
                                 "%s is mounted at %s already, but writable: unmount it",
                                 driver_text(d, "Device"), found->point);
    if (!mount_needs_disk_fencing(driver_text(d, "Type"), driver_text(d, "Options"))) {
        driver_report_disk_protection(d, DISK_GUARD_UNNEEDED, 0, "");
        return DRIVER_DONE;
    }
    if (g.device != 0 && guard_wants_reservation(d)) {
        /* Flush dirty data of an earlier run now, while the disk still rejects this node. The
         * caller drops the cache again: the former owner can write until the disk is reserved. */
        if (mounts && (outcome = source_drop_cache(s)) != DRIVER_DONE)
            return outcome;
        content = detect_filesystem_on_device(d, s);
        g.obstacle = content.obstacle;
    }
    outcome = guard_choose_protection(d, &g);
    if (outcome == DRIVER_DONE && g.takes_disk && mounts)
        outcome = check_before_reserving(d, s, &g, content.fits);
    if (outcome == DRIVER_DONE)
        outcome = guard_apply_protection(d, &g);
    s->doubt = g.doubt;
    guard_close_disk(&g);
    return outcome;
}
