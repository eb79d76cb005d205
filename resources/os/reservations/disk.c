#include "resources/os/reservations/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "resources/os/reservations/block.h"
#include "resources/os/reservations/multipath.h"
#include "resources/os/reservations/private.h"

enum { BLOCK_BYTES_MAX = 65536 };

struct device {
    dev_t number;
    /* Open for reading, which is enough for root. Closing a writable descriptor would make udev
     * scan the disk, and briefly remove its partitions. */
    int fd;
    const char **paths; /* Paths of a multipath map, in `arena`; open only during a command. */
    struct arena arena;
};

enum disk_result disk_fail_ioctl(struct disk *d, const char *what, int error)
{
    if (error == ENOTTY || error == EINVAL || error == EOPNOTSUPP || error == ENOSYS)
        return disk_fail(d, DISK_UNSUPPORTED, "%s does not support reservations", d->path);
    if (error == EPERM || error == EACCES)
        return disk_fail(d, DISK_UNSUPPORTED,
                         "the kernel does not permit reservation commands on %s. Run Holdfast as "
                         "root, with CAP_SYS_RAWIO",
                         d->path);
    return disk_fail(d, DISK_UNAVAILABLE,
                     "%s did not answer the command to %s: %s. Check the connection to the storage",
                     d->path, what, strerror(error));
}

static enum disk_result fail_with_open_error(struct disk *d, const char *path)
{
    bool denied = errno == EPERM || errno == EACCES;

    return disk_fail(d, denied ? DISK_UNSUPPORTED : DISK_UNAVAILABLE, "%s cannot be opened: %s. %s",
                     path, strerror(errno),
                     denied ? "Run Holdfast as root, with access to the device"
                            : "Check that the disk is attached to this node");
}

static unsigned find_paths(struct disk *d)
{
    struct device *v = d->data;
    unsigned count = 0;

    if (!d->multipath)
        return 1;
    arena_release(&v->arena);
    v->paths = multipath_working_paths(block_directory(v->number, &v->arena), &v->arena);
    for (; v->paths[count] != NULL; count++)
        v->paths[count] = block_device_path(v->paths[count], &v->arena);
    return count;
}

/* Send `command` by NVMe or SCSI; if it is NULL, read the disk's capabilities. */
static enum disk_result send_command_or_probe(struct disk *d, int fd,
                                              const struct disk_command *command)
{
    if (d->nvme)
        return command != NULL ? nvme_send(d, fd, command) : nvme_probe(d, fd);
    return command != NULL ? scsi_send(d, fd, command) : scsi_probe(d, fd);
}

static enum disk_result send_on_path(struct disk *d, unsigned path,
                                     const struct disk_command *command)
{
    const struct device *v = d->data;

    if (!d->multipath)
        return send_command_or_probe(d, v->fd, command);
    if (command != NULL && command->action == DISK_REGISTER)
        return multipath_register(d, command->other);
    int fd = open(v->paths[path], O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return fail_with_open_error(d, v->paths[path]);
    enum disk_result result = send_command_or_probe(d, fd, command);
    close(fd);
    return result;
}

static bool is_nvme(const char *directory, struct arena *a)
{
    return directory != NULL && block_attribute(directory, "nsid", a)[0] != '\0';
}

/* Find the whole disk. The kernel would pass commands from a partition or a volume down to the
 * disk, and the reservation would lock out the users of the disk's other parts. */
static enum disk_result find_whole_disk(struct disk *d, dev_t *number, struct arena *a)
{
    const char *named = block_directory(*number, a), *whole = *block_underlying_disks(named, a);

    for (const char **above = block_list_dir(whole, "holders", a); *above != NULL; above++)
        if (multipath_is_map(*above, a))
            return disk_fail(d, DISK_INVALID,
                             "%s uses only one path of the multipath map %s. Use the map instead",
                             d->path, block_device_path(*above, a));
    /* Refuse stacked devices: bcache would reserve only one of its disks, and a DRBD secondary
     * cannot be opened. */
    if (block_is_stacked(whole, a))
        return disk_fail(d, DISK_UNSUPPORTED, "%s does not support reservations", d->path);
    if (!block_is_sole_user_of_disk(named, a))
        return disk_fail(d, DISK_UNSUPPORTED,
                         "%s is neither a whole disk nor its only partition, and a reservation "
                         "would cover all of %s",
                         d->path, block_device_path(whole, a));
    d->multipath = multipath_is_map(whole, a);
    if (d->multipath && is_nvme(*block_list_dir(whole, "slaves", a), a))
        return disk_fail(d, DISK_UNSUPPORTED,
                         "mpathpersist cannot reserve the NVMe paths of %s. Use the kernel's "
                         "native NVMe multipath",
                         d->path);
    d->nvme = is_nvme(whole, a);
    if (d->nvme && strlen(block_attribute(whole, "wwid", a)) < sizeof d->id)
        snprintf(d->id, sizeof d->id, "%s", block_attribute(whole, "wwid", a));
    d->by_partition = block_is_partition(named, a);
    if (d->by_partition) {
        *number = block_device_number(whole, a);
        snprintf(d->path, sizeof d->path, "%s", block_device_path(whole, a));
        if (access(d->path, F_OK) != 0)
            return disk_fail(d, DISK_UNSUPPORTED,
                             "a reservation needs the whole disk %s, which is missing from /dev",
                             d->path);
    }
    return DISK_OK;
}

static enum disk_result probe_disk(struct disk *d)
{
    struct disk_holder holder;
    enum disk_result result = disk_fail(d, DISK_UNAVAILABLE, DISK_NO_PATH, d->path);

    for (unsigned i = 0, count = find_paths(d); i < count && result == DISK_UNAVAILABLE; i++)
        result = send_on_path(d, i, NULL);
    return result == DISK_OK ? disk_read_reservation(d, &holder) : result;
}

enum disk_result disk_open(struct disk *d, const char *path)
{
    static const struct disk_transport transport = {find_paths, send_on_path};
    struct stat s;

    *d = (struct disk){.transport = &transport};
    snprintf(d->path, sizeof d->path, "%s", path);
    if (stat(path, &s) != 0)
        return fail_with_open_error(d, path);
    if (!S_ISBLK(s.st_mode))
        return disk_fail(d, DISK_UNSUPPORTED,
                         "%s is not a block device, and does not support reservations", path);

    struct device *v = d->data = xmalloc(sizeof *v);
    *v = (struct device){.number = s.st_rdev, .fd = -1};
    if (strlen(path) >= sizeof d->path)
        snprintf(d->path, sizeof d->path, "%s",
                 block_device_path(block_directory(v->number, &v->arena), &v->arena));
    enum disk_result result = find_whole_disk(d, &v->number, &v->arena);
    if (result == DISK_OK) {
        v->fd = open(d->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        result = v->fd >= 0 ? probe_disk(d) : fail_with_open_error(d, d->path);
    }
    if (result != DISK_OK)
        disk_close(d);
    return result;
}

/* Any disk may hang, so open only those whose WWID may match. */
enum disk_result disk_open_by_wwid(struct disk *d, const char *id, unsigned skip)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool found = false;

    *d = (struct disk){0};
    for (const char **one = block_list_dir("/sys", "block", &a);
         *one != NULL && *id != '\0' && !found; one++) {
        found = block_may_have_id(*one, id, &a) &&
                disk_open(d, block_device_path(*one, &a)) == DISK_OK && strcmp(d->id, id) == 0 &&
                skip-- == 0;
        if (!found)
            disk_close(d);
    }
    return found ? DISK_OK
                 : disk_fail(d, DISK_UNAVAILABLE,
                             "no disk with the WWID %s answers. Check that the disk is attached to "
                             "this node",
                             id);
}

void disk_close(struct disk *d)
{
    struct device *v = d->data;

    if (v == NULL)
        return;
    if (v->fd >= 0)
        close(v->fd);
    arena_release(&v->arena);
    free(v);
    d->data = NULL;
}

enum disk_result disk_check_setup(struct disk *d)
{
    struct device *v = d->data;

    return d->multipath ? multipath_check_setup(d, block_directory(v->number, &v->arena), &v->arena)
                        : DISK_OK;
}

/* The test writes a real block: qemu acknowledges a write of no blocks without asking the disk. */
static enum disk_result rewrite_first_block(struct disk *d, const char *path)
{
    _Alignas(4096) uint8_t block[BLOCK_BYTES_MAX];
    int fd = open(path, O_RDWR | O_DIRECT | O_CLOEXEC), size = 0;

    if (fd < 0)
        return fail_with_open_error(d, path);
    errno = EIO; /* A short read or write sets no errno. */
    bool was_read = ioctl(fd, BLKSSZGET, &size) == 0 && size > 0 && size <= BLOCK_BYTES_MAX &&
                    pread(fd, block, (size_t)size, 0) == size;
    int error = was_read && pwrite(fd, block, (size_t)size, 0) == size ? 0 : errno;
    close(fd);
    if (error == 0)
        return DISK_OK;
    if (error == EBADE)
        return disk_fail(d, DISK_CONFLICT, "%s refused a write: reservation conflict", d->path);
    return disk_fail(d, DISK_UNAVAILABLE,
                     "%s cannot be %s: %s. Check the storage and the kernel's log", path,
                     was_read ? "written" : "read", strerror(error));
}

enum disk_result disk_try_write(struct disk *d)
{
    const struct device *v = d->data;
    enum disk_result result = disk_fail(d, DISK_UNAVAILABLE, DISK_NO_PATH, d->path);
    bool refused = false;

    /* Try each path until one accepts the write: an array's standby paths refuse all I/O. */
    for (unsigned i = 0, count = find_paths(d); i < count && result != DISK_OK; i++) {
        result = rewrite_first_block(d, d->multipath ? v->paths[i] : d->path);
        refused |= result == DISK_CONFLICT;
    }
    return result != DISK_OK && refused ? DISK_CONFLICT : result;
}
