#include "resources/types/filesystem/content.h"

#include <blkid/blkid.h>
#include <endian.h>
#include <unistd.h>

#include "resources/schema/filesystem_kinds.h"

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

struct content detect_filesystem_on_device(struct driver *d, const struct source *s)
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
