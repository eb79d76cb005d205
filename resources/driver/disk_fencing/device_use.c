#include "resources/driver/disk_fencing/device_use.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "resources/os/reservations/block.h"

static bool is_raid_or_pool_layer(const char *directory, struct arena *a)
{
    const char *name = block_attribute(directory, "dm/name", a);

    if (name[0] == '\0') /* Not device-mapper: md, DRBD, bcache or a partition. */
        return !block_is_partition(directory, a);
    /* Ignore a pvmove mirror: another disk resource of the group may have just activated it. */
    if (fnmatch("*[!-]-pvmove[0-9]*", name, 0) == 0)
        return false;
    /* LVM gives its inner layers a suffix, as in -tpool, -cow and -cdata. */
    return fnmatch("LVM-*-*", block_attribute(directory, "dm/uuid", a), 0) == 0 ||
           fnmatch("*_[rm]image_*", name, 0) == 0;
}

const char *describe_active_raid_or_pool(const char *directory, struct arena *a)
{
    for (const char **one = block_list_above(directory, a) + 1; *one != NULL; one++)
        if (is_raid_or_pool_layer(*one, a))
            return arena_printf(
                a, "%s is active%s", block_device_path(*one, a),
                block_has_dm_uuid_prefix(*one, "LVM-", a)
                    ? " (`vgchange --setautoactivation n` prevents activation at boot)"
                    : "");
    return NULL;
}

/* Get the device in `stack` that `path` refers to. Contacts no file server, which may hang. */
static const char *find_device_in_stack(const char *path, const char **stack, struct arena *a)
{
    struct statx x;

    if (statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_TYPE, &x) != 0 || !S_ISBLK(x.stx_mode))
        return NULL;
    while (*stack != NULL &&
           block_device_number(*stack, a) != makedev(x.stx_rdev_major, x.stx_rdev_minor))
        stack++;
    return *stack;
}

/* Search /proc, since QEMU does not use O_EXCL. An fd link's permissions show its open mode. */
static const char *find_writing_process(const char **stack, struct arena *a)
{
    const char *device;
    struct stat s;

    for (const char **link = block_list_dir("/proc/[0-9]*", "fd", a); *link != NULL; link++)
        if ((device = find_device_in_stack(*link, stack, a)) != NULL && lstat(*link, &s) == 0 &&
            (s.st_mode & S_IWUSR) != 0)
            return arena_printf(a, "process %ld has %s open for writing",
                                strtol(*link + strlen("/proc/"), NULL, 10),
                                block_device_path(device, a));
    return NULL;
}

static const char *find_loop_device(const char **stack, struct arena *a)
{
    for (const char **one = block_list_dir("/sys", "block", a); *one != NULL; one++) {
        const char *file = block_attribute(*one, "loop/backing_file", a);

        if (strncmp(file, "/dev/", 5) == 0 && find_device_in_stack(file, stack, a) != NULL)
            return arena_printf(a, "%s is attached to %s", block_device_path(*one, a), file);
    }
    return NULL;
}

/* Test with O_EXCL, but not below device-mapper, which always opens its devices exclusively. */
static bool is_opened_exclusively(const char *directory, struct arena *a)
{
    for (const char **one = block_list_above(directory, a); *one != NULL; one++)
        if (*block_list_dir(*one, "holders", a) != NULL)
            return false;
    if (block_is_partition(directory, a) && *block_list_dir(directory, "../holders", a) != NULL)
        return false;
    int fd = open(block_device_path(directory, a), O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return errno == EBUSY || errno == EMFILE || errno == ENFILE || errno == ENOMEM;
    close(fd);
    return false;
}

const char *describe_device_use(const char *directory, struct arena *a)
{
    const char **stack = block_list_above(directory, a);
    const char *use = describe_active_raid_or_pool(directory, a);

    for (const char **one = stack; use == NULL && *one != NULL; one++)
        if (is_opened_exclusively(*one, a))
            use = arena_printf(a, "%s is mounted, or in another exclusive use",
                               block_device_path(*one, a));
    if (use == NULL)
        use = find_loop_device(stack, a);
    return use != NULL ? use : find_writing_process(stack, a);
}

int device_drop_cache(const char *node)
{
    int fd = open(node, O_RDONLY | O_CLOEXEC);

    if (fd < 0)
        return errno;
    int error = ioctl(fd, BLKFLSBUF, 0) != 0 ? errno : 0;
    /* The kernel keeps the error of a refused write for the next fsync(), which may be fsck's. This
     * call collects it, and sends nothing to the disk. */
    sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_AFTER);
    close(fd);
    return error;
}

int device_drop_caches(const char *directory, struct arena *a)
{
    int first = 0;

    for (const char **one = block_list_above(directory, a); *one != NULL; one++) {
        int error = device_drop_cache(block_device_path(*one, a));

        /* A device without a node in /dev cannot be open, and so has no cache. */
        if (first == 0 && error != ENOENT)
            first = error;
    }
    return first;
}
