#include "resources/os/reservations/block.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/file.h"

enum { STACKED_MAX = 256, DRBD_MAJOR = 147 };

const char *block_directory(dev_t device, struct arena *a)
{
    return arena_printf(a, "/sys/dev/block/%u:%u", major(device), minor(device));
}

const char *block_attribute(const char *directory, const char *name, struct arena *a)
{
    char line[512];

    (void)file_read_line(arena_printf(a, "%s/%s", directory, name), line, sizeof line);
    return arena_strdup(a, line);
}

const char **block_list_dir(const char *directory, const char *name, struct arena *a)
{
    glob_t found = {0};

    glob(arena_printf(a, "%s/%s/*", directory, name), 0, NULL, &found);
    const char **paths = arena_alloc(a, (found.gl_pathc + 1) * sizeof *paths);
    for (size_t i = 0; i < found.gl_pathc; i++)
        paths[i] = arena_printf(a, "%s", found.gl_pathv[i]);
    globfree(&found);
    return paths;
}

bool block_has_dm_uuid_prefix(const char *directory, const char *prefix, struct arena *a)
{
    return strncmp(block_attribute(directory, "dm/uuid", a), prefix, strlen(prefix)) == 0;
}

uint64_t block_sectors(const char *directory, struct arena *a)
{
    return strtoull(block_attribute(directory, "size", a), NULL, 10);
}

bool block_has_write_cache(const char *directory, struct arena *a)
{
    if (block_attribute(directory, "partition", a)[0] != '\0')
        directory = arena_printf(a, "%s/..", directory);
    return strcmp(block_attribute(directory, "queue/write_cache", a), "write back") == 0;
}

const char **block_logical_volumes(dev_t device, struct arena *a)
{
    const char *stacked[STACKED_MAX] = {block_directory(device, a)};
    const char **found = arena_alloc(a, (STACKED_MAX + 1) * sizeof *found), **next = found;

    for (size_t i = 0, count = 1; i < count; i++) {
        if (block_has_dm_uuid_prefix(stacked[i], "LVM-", a)) {
            *next++ = block_directory(block_device_number(stacked[i], a), a);
            continue;
        }
        /* Descend only through device-mapper: a volume below DRBD, for example, is not shared. */
        if (block_attribute(stacked[i], "dm/name", a)[0] == '\0')
            continue;
        for (const char **below = block_list_dir(stacked[i], "slaves", a);
             *below != NULL && count < STACKED_MAX; below++)
            stacked[count++] = *below;
    }
    return found;
}

/* LVM reserves "_rimage_" and "_mimage_" for the names of RAID and mirror legs. */
bool block_is_on_lvm_raid(const char *directory, struct arena *a)
{
    const char *name = block_attribute(directory, "dm/name", a);

    for (const char **below = block_list_dir(directory, "slaves", a); *below != NULL; below++)
        if (block_is_on_lvm_raid(*below, a))
            return true;
    return strstr(name, "_rimage_") != NULL || strstr(name, "_mimage_") != NULL;
}

dev_t block_device_number(const char *directory, struct arena *a)
{
    unsigned high, low;

    return sscanf(block_attribute(directory, "dev", a), "%u:%u", &high, &low) == 2
               ? makedev(high, low)
               : 0;
}

static const char *canonical_path(const char *directory, struct arena *a)
{
    char path[PATH_MAX];

    return realpath(directory, path) != NULL ? arena_printf(a, "%s", path) : directory;
}

static bool is_device_node_of(const char *path, dev_t device)
{
    struct stat s;

    return stat(path, &s) == 0 && S_ISBLK(s.st_mode) && s.st_rdev == device;
}

const char *block_device_path(const char *directory, struct arena *a)
{
    const char *mapped =
        arena_printf(a, "/dev/mapper/%s", block_attribute(directory, "dm/name", a));
    const char *usual = arena_printf(a, "/dev%s", strrchr(canonical_path(directory, a), '/'));
    dev_t device = block_device_number(directory, a);

    if (is_device_node_of(mapped, device))
        return mapped;
    if (is_device_node_of(usual, device))
        return usual;
    /* Search /dev by device number: in a container, device files may have any name. */
    for (const char **node = block_list_dir("", "dev", a); *node != NULL; node++)
        if (is_device_node_of(*node, device))
            return *node;
    return arena_printf(a, "/dev/block/%u:%u", major(device), minor(device));
}

/* A multipath map's partitions are device-mapper devices, whose UUID kpartx prefixes by "part". */
bool block_is_partition(const char *directory, struct arena *a)
{
    return block_attribute(directory, "partition", a)[0] != '\0' ||
           block_has_dm_uuid_prefix(directory, "part", a);
}

static void append_unique(const char ***list, const char *directory, struct arena *a)
{
    size_t count = 0;

    directory = canonical_path(directory, a);
    for (; *list != NULL && (*list)[count] != NULL; count++)
        if (strcmp((*list)[count], directory) == 0)
            return;
    if ((count & (count - 1)) == 0) { /* Grow the list when `count` is a power of two. */
        const char **longer = arena_alloc(a, (2 * count + 2) * sizeof *longer);

        for (size_t i = 0; i < count; i++)
            longer[i] = (*list)[i];
        *list = longer;
    }
    (*list)[count] = directory;
}

const char **block_list_above(const char *directory, struct arena *a)
{
    const char **all = NULL;

    append_unique(&all, directory, a);
    for (size_t i = 0; all[i] != NULL; i++) {
        for (const char **one = block_list_dir(all[i], "holders", a); *one != NULL; one++)
            append_unique(&all, *one, a);
        for (const char **one = block_list_dir(all[i], ".", a); *one != NULL; one++)
            if (block_attribute(*one, "partition", a)[0] != '\0')
                append_unique(&all, *one, a);
    }
    return all;
}

static void add_underlying_disks(const char ***disks, const char *directory, struct arena *a)
{
    const char **below = block_list_dir(directory, "slaves", a);
    bool is_layer = block_attribute(directory, "dm/name", a)[0] != '\0'
                        ? !block_has_dm_uuid_prefix(directory, "mpath-", a)
                        : block_attribute(directory, "md/level", a)[0] != '\0';

    if (block_attribute(directory, "partition", a)[0] != '\0')
        add_underlying_disks(disks, arena_printf(a, "%s/..", directory), a);
    else if (!is_layer || *below == NULL)
        append_unique(disks, directory, a);
    else
        for (; *below != NULL; below++)
            add_underlying_disks(disks, *below, a);
}

const char **block_underlying_disks(const char *directory, struct arena *a)
{
    const char **disks = NULL;

    add_underlying_disks(&disks, directory, a);
    return disks;
}

bool block_is_sole_user_of_disk(const char *directory, struct arena *a)
{
    const char *disk = *block_underlying_disks(directory, a);

    if (strcmp(disk, canonical_path(directory, a)) == 0)
        return true;
    const char **all = block_list_above(disk, a);
    /* Every other device on the disk must be stacked on this partition. */
    for (const char **own = block_list_above(directory, a); *own != NULL; own++)
        if (*++all == NULL || strcmp(*all, *own) != 0)
            return false;
    return all[1] == NULL && block_is_partition(directory, a);
}

/* Recognize DRBD by its major number: a diskless DRBD device has no "slaves" in sysfs. */
bool block_is_stacked(const char *directory, struct arena *a)
{
    return major(block_device_number(directory, a)) == DRBD_MAJOR ||
           (*block_list_dir(directory, "slaves", a) != NULL &&
            !block_has_dm_uuid_prefix(directory, "mpath-", a));
}

/* Compare the WWID in sysfs only if it begins with naa.6: other forms may differ from `id`. */
bool block_may_have_id(const char *directory, const char *id, struct arena *a)
{
    const char **paths = block_list_dir(directory, "slaves", a);
    const char *known = block_attribute(*paths != NULL ? *paths : directory, "device/wwid", a);

    if (strcmp(block_attribute(directory, "size", a), "0") == 0 || block_is_stacked(directory, a))
        return false;
    return strncmp(known, "naa.6", 5) != 0 || strcasecmp(known, id) == 0;
}
