#include "resources/types/filesystem/source.h"

#include <blkid/blkid.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "resources/driver/disk_fencing/device_use.h"
#include "resources/driver/system_paths.h"
#include "resources/schema/filesystem_kinds.h"
#include "resources/schema/given_filesystem.h"

enum { ATTACH_TRIES = 20 };

/* -------------------------------------------------------------------- images */

/* Find the loop device through which `image` is mounted; NULL if there is none. */
static const char *find_loop_dev(const char *image, const struct mount_table *mounts,
                                 struct arena *a)
{
    for (size_t i = 0; i < mounts->count; i++) {
        const char *node = mounts->entries[i].source;
        char backing[PATH_MAX] = "";
        struct stat s;

        if (!path_is_within(node, "/dev") || stat(node, &s) != 0 || !S_ISBLK(s.st_mode) ||
            major(s.st_rdev) != LOOP_MAJOR)
            continue;
        const char *path =
            arena_printf(a, "/sys/dev/block/%d:%u/loop/backing_file", LOOP_MAJOR, minor(s.st_rdev));
        if (file_read_line(path, backing, sizeof backing) && file_is_same(backing, image))
            return node;
    }
    return NULL;
}

/* Attach the image `s->name`, and make `s` name the loop device. Returns 0 or an errno. mount(8)
 * could do this, but the cleanup record must name the device before it is mounted. Direct I/O keeps
 * writes from lingering in the cache of the file system that has the image. */
static int attach_loop_device(struct source *s, bool read_only, struct arena *a)
{
    int mode = (read_only ? O_RDONLY : O_RDWR) | O_CLOEXEC;
    int image = open(s->name, mode);
    int control = image < 0 ? -1 : open("/dev/loop-control", O_RDWR | O_CLOEXEC);
    int error = control < 0 ? errno : EBUSY; /* EBUSY: another process has taken the device. */
    struct loop_config config = {.fd = (uint32_t)image,
                                 .block_size = 512,
                                 .info.lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO};

    for (unsigned i = 0; control >= 0 && error == EBUSY && i < ATTACH_TRIES; i++) {
        int number = ioctl(control, LOOP_CTL_GET_FREE);
        const char *node = arena_printf(a, "/dev/loop%d", number);
        int loop = open(node, mode);

        error = loop < 0 || ioctl(loop, LOOP_CONFIGURE, &config) != 0 ? errno : 0;
        if (error == 0) {
            s->loop = loop;
            s->name = node;
        } else if (loop >= 0) {
            close(loop);
        }
        if (error == EINVAL && (config.info.lo_flags & LO_FLAGS_DIRECT_IO) != 0) {
            config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
            error = EBUSY;
        }
    }
    if (control >= 0)
        close(control);
    if (image >= 0)
        close(image);
    return error;
}

static enum driver_outcome find_or_attach_loop(struct driver *d, const struct mount_table *mounts,
                                               struct source *s)
{
    const char *node = find_loop_dev(s->name, mounts, &d->call);
    struct stat loop;
    int error = 0;

    if (node != NULL)
        s->name = node;
    else
        error = attach_loop_device(s, list_has(driver_text(d, "Options"), "ro"), &d->call);
    if (error == 0 && stat(s->name, &loop) == 0) {
        s->device = loop.st_rdev;
        return DRIVER_DONE;
    }
    error = error != 0 ? error : errno;
    return driver_fail(error_from_errno(error), "cannot attach %s to a loop device: %s", s->name,
                       strerror(error));
}

/* ------------------------------------------------------------------- sources */

enum driver_outcome source_locate(struct driver *d, struct source *ret)
{
    const char *device = driver_text(d, "Device");
    const char *fault = given_check_mount_device(d->type, d->properties, &d->call);
    struct stat s;

    *ret = (struct source){.name = device,
                           .type = driver_text(d, "Type"),
                           .is_bind = mount_options_are_bind(driver_text(d, "Options")),
                           .loop = -1};
    if (fault != NULL)
        return driver_set_answer(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, "%s",
                                 fault);
    if (given_device_is_not_local_path(device, ret->type, driver_text(d, "Options")))
        return DRIVER_DONE;
    if ((ret->name = machine_resolve_device(device, &d->call)) == NULL || stat(ret->name, &s) != 0)
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_FILE_NOT_FOUND,
                                 "this node has no %s: connect the disk to it, or correct Device",
                                 device);
    if (ret->is_bind)
        return DRIVER_DONE;
    if (S_ISREG(s.st_mode))
        ret->is_image = true;
    else if (S_ISBLK(s.st_mode))
        ret->device = s.st_rdev;
    else if (strncmp(ret->type, "fuse", 4) != 0)
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            "%s is neither a block device nor an image file: correct Device, or give "
            "Options=bind for a directory",
            device);
    return DRIVER_DONE;
}

enum driver_outcome source_locate_and_attach(struct driver *d, const struct mount_table *mounts,
                                             struct source *ret)
{
    enum driver_outcome outcome = source_locate(d, ret);

    return outcome == DRIVER_DONE && ret->is_image ? find_or_attach_loop(d, mounts, ret) : outcome;
}

const char *source_block_device(struct driver *d, const struct mount_table *mounts)
{
    const char *device = driver_text(d, "Device");
    const char *path =
        device[0] == '/' || device_is_tag(device) ? machine_resolve_device(device, &d->call) : NULL;
    struct stat s;

    if (path == NULL || stat(path, &s) != 0)
        return NULL;
    if (S_ISREG(s.st_mode))
        return find_loop_dev(path, mounts, &d->call);
    return S_ISBLK(s.st_mode) ? path : NULL;
}

static size_t len_without_slashes(const char *name)
{
    size_t len = strlen(name);

    while (len > 0 && name[len - 1] == '/')
        len--;
    return len;
}

bool source_matches_mount(const struct source *s, const struct mount_entry *m)
{
    size_t len = len_without_slashes(s->name);

    if (s->is_bind)
        return strcmp(s->name, m->point) != 0 && file_is_same(s->name, m->point);
    if (s->device != 0)
        return mount_is_of_device(m, s->device);
    return len == len_without_slashes(m->source) && strncmp(s->name, m->source, len) == 0;
}

enum driver_outcome source_drop_cache(const struct source *s)
{
    int error = device_drop_cache(s->name);

    if (error == 0)
        return DRIVER_DONE;
    return driver_fail(error_from_errno(error), "cannot use %s: %s", s->name, strerror(error));
}

enum driver_outcome source_detect_fs_type(struct driver *d, struct source *s)
{
    enum driver_outcome outcome = source_drop_cache(s);
    const char *type = NULL;

    if (outcome != DRIVER_DONE)
        return outcome;
    blkid_probe probe = s->type[0] == '\0' ? blkid_new_probe_from_filename(s->name) : NULL;
    if (probe != NULL && blkid_do_safeprobe(probe) == 0 &&
        blkid_probe_lookup_value(probe, "TYPE", &type, NULL) == 0)
        s->type = arena_printf(&d->call, "%s", type);
    blkid_free_probe(probe);
    if (s->type[0] != '\0')
        return DRIVER_DONE;
    return driver_fail(ERROR_FILE_CORRUPT,
                       "no file system is recognized on %s: check that it is the right device and "
                       "can be read; a new one needs mkfs",
                       driver_text(d, "Device"));
}
