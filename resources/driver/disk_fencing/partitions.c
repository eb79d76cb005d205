/* Not partx or BLKRRPART: they would briefly remove unchanged partitions as their users start. */
#include "resources/driver/disk_fencing/partitions.h"

#include <blkid/blkid.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/blkpg.h>
#include <stdlib.h>
#include <sys/ioctl.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "resources/os/reservations/block.h"
#include "resources/os/reservations/multipath.h"
#include "resources/os/reservations/tool.h"

enum { SECTOR_BYTES = 512 };

struct table {
    struct driver *driver;
    const char *disk;
    int fd;
    blkid_partlist entries;
    bool has_changed;
};

static long long read_sysfs_number(struct table *t, const char *directory, const char *name)
{
    return strtoll(block_attribute(directory, name, &t->driver->call), NULL, 10);
}

/* Add, resize or delete (`entry` may be NULL) a kernel partition. Returns 0 or an errno. */
static int change_partition(struct table *t, int operation, int number, blkid_partition entry)
{
    struct blkpg_partition p = {.pno = number};
    struct blkpg_ioctl_arg argument = {.op = operation, .datalen = sizeof p, .data = &p};

    if (t->driver->question != NULL)
        return 0;
    if (entry != NULL) {
        p.start = blkid_partition_get_start(entry) * SECTOR_BYTES;
        p.length = blkid_partition_get_size(entry) * SECTOR_BYTES;
    }
    int error = ioctl(t->fd, BLKPG, &argument) == 0 ? 0 : errno;
    t->has_changed |= error == 0;
    return error;
}

static enum driver_outcome remove_outdated_partitions(struct table *t)
{
    struct arena *a = &t->driver->call;

    for (const char **one = block_list_dir(t->disk, ".", a); *one != NULL; one++) {
        int number = (int)read_sysfs_number(t, *one, "partition");
        blkid_partition entry = blkid_partlist_get_partition_by_partno(t->entries, number);

        if (number == 0 || (entry != NULL && blkid_partition_get_start(entry) ==
                                                 read_sysfs_number(t, *one, "start")))
            continue;
        if (*block_list_dir(*one, "holders", a) != NULL ||
            change_partition(t, BLKPG_DEL_PARTITION, number, NULL) == EBUSY)
            return driver_set_answer(
                DRIVER_NOT_HERE, ERROR_BUSY,
                "another node has moved or deleted the partition %s, but this node has it open: "
                "stop whatever uses the partition, and run `partprobe %s`",
                block_device_path(*one, a), shell_path(block_device_path(t->disk, a)).text);
    }
    return DRIVER_DONE;
}

/* Ignore errors: the resource that uses a missing or too small partition reports that itself. */
static void add_or_resize_partitions(struct table *t)
{
    for (int i = 0; i < blkid_partlist_numof_partitions(t->entries); i++) {
        blkid_partition entry = blkid_partlist_get_partition(t->entries, i);
        int number = blkid_partition_get_partno(entry);
        const char **one = block_list_dir(t->disk, ".", &t->driver->call);

        while (*one != NULL && read_sysfs_number(t, *one, "partition") != number)
            one++;
        if (!blkid_partition_is_extended(entry) &&
            (*one == NULL || read_sysfs_number(t, *one, "size") != blkid_partition_get_size(entry)))
            change_partition(t, *one == NULL ? BLKPG_ADD_PARTITION : BLKPG_RESIZE_PARTITION, number,
                             entry);
    }
}

static void wait_for_udev(struct driver *d, const char *disk)
{
    driver_progress(TOOL_MS, "udev to name the partitions of %s",
                    block_device_path(disk, &d->call));
    TOOL_RUN(&d->call, "udevadm", "settle", "--timeout=30");
}

static unsigned count_partitions(const char *map, const char **ret_name, struct arena *a)
{
    unsigned count = 0;

    for (const char **one = block_list_dir(map, "holders", a); *one != NULL; one++) {
        if (!block_is_partition(*one, a))
            continue;
        *ret_name = block_attribute(*one, "dm/name", a);
        count++;
    }
    return count;
}

/* A multipath map without partitions is left alone: multipath.conf may say so. kpartx would rename
 * the partitions unless given their current delimiter. It does not wait for udev, which may be far
 * behind, and it may collide with the kpartx that udev runs after a resize. */
static enum driver_outcome refresh_multipath_partitions(struct driver *d, const char *map)
{
    struct arena *a = &d->call;
    const char *name = block_attribute(map, "dm/name", a), *part = "";
    unsigned count = count_partitions(map, &part, a);

    if (count == 0 || d->question != NULL)
        return DRIVER_DONE;
    const char *rest = strncmp(part, name, strlen(name)) == 0 ? part + strlen(name) : "-part";
    const char *delimiter = arena_strndup(a, rest, strcspn(rest, "0123456789"));
    const char *const argv[] = {"kpartx", "-un", "-p", delimiter, block_device_path(map, a), NULL};

    driver_progress(2 * TOOL_MS, "kpartx to read the partitions of %s", name);
    struct tool_output r = tool_capture(argv, TOOL_MS, a);
    if (r.status > 0)
        r = tool_capture(argv, TOOL_MS, a);
    if (count_partitions(map, &part, a) > count)
        wait_for_udev(d, map);
    if (r.status == 0 || r.status == TOOL_NOT_FOUND)
        return DRIVER_DONE;
    return driver_fail(ERROR_IO_DEVICE,
                       "this node's partitions of %s may be outdated, and `kpartx -u` has failed "
                       "(%s): stop whatever uses them",
                       name, tool_output_line(r, a));
}

enum driver_outcome partitions_refresh(struct driver *d, const char *disk)
{
    struct table t = {.driver = d, .disk = disk};
    enum driver_outcome outcome = DRIVER_DONE;

    if (multipath_is_map(disk, &d->call))
        return refresh_multipath_partitions(d, disk);
    if (read_sysfs_number(&t, disk, "ext_range") <= 1 ||
        strcmp(block_attribute(disk, "loop/partscan", &d->call), "0") == 0)
        return DRIVER_DONE; /* The kernel tracks no partitions of this disk. */
    blkid_probe probe = blkid_new_probe_from_filename(block_device_path(disk, &d->call));
    if (probe == NULL)
        return DRIVER_DONE;
    t.fd = blkid_probe_get_fd(probe);
    posix_fadvise(t.fd, 0, 0, POSIX_FADV_DONTNEED);
    blkid_probe_filter_partitions_type(probe, BLKID_FLTR_ONLYIN,
                                       (char *[]){(char[]){"dos"}, (char[]){"gpt"}, NULL});
    t.entries = blkid_probe_get_partitions(probe);
    if (t.entries != NULL && blkid_partlist_get_table(t.entries) != NULL &&
        (outcome = remove_outdated_partitions(&t)) == DRIVER_DONE)
        add_or_resize_partitions(&t);
    blkid_free_probe(probe);
    if (t.has_changed)
        wait_for_udev(d, disk);
    return outcome;
}
