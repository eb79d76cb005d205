#include "resources/types/filesystem/checks.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/guardian/cleanup/mount.h"
#include "resources/schema/filesystem_kinds.h"

enum { BLOCK_BYTES = 4096 };

static bool options_say_read_only(struct driver *d)
{
    return list_has(driver_text(d, "Options"), "ro");
}

enum driver_outcome check_mounted(struct driver *d, const struct hold *hold)
{
    struct mount_table mounts;

    if (!mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &mounts))
        return driver_fail(error_from_errno(errno), "cannot list the mounts: %s", strerror(errno));
    const struct mount_entry *made = mount_table_find(&mounts, hold);
    if (made == NULL)
        return driver_fail(ERROR_RESOURCE_FAILED,
                           "%s is not mounted at %s: another program has unmounted it",
                           driver_text(d, "Device"), hold->path);
    if (made->read_only && !options_say_read_only(d))
        return driver_fail(ERROR_IO_DEVICE,
                           "%s is read-only: look for errors of %s in the kernel's log", hold->path,
                           driver_text(d, "Device"));
    return DRIVER_DONE;
}

static int block_io_errno(ssize_t n, int if_short)
{
    return n == BLOCK_BYTES ? 0 : n < 0 ? errno : if_short;
}

static int read_first_block(const char *node)
{
    _Alignas(BLOCK_BYTES) char block[BLOCK_BYTES];
    int fd = open(node, O_RDONLY | O_DIRECT | O_CLOEXEC);
    int error = fd < 0 ? errno : block_io_errno(read(fd, block, sizeof block), EIO);

    if (fd >= 0)
        close(fd);
    return error;
}

/* Write a block to `fd`, and read it back. `flags` is O_DIRECT or 0. */
static int write_and_verify_block(int fd, int flags)
{
    _Alignas(BLOCK_BYTES) char written[BLOCK_BYTES] = "", back[BLOCK_BYTES];
    int error;

    snprintf(written, sizeof written, "%" PRIu64 "\n", clock_wall_ms());
    if (fcntl(fd, F_SETFL, flags) != 0)
        return errno;
    if ((error = block_io_errno(pwrite(fd, written, sizeof written, 0), ENOSPC)) != 0)
        return error;
    if (fsync(fd) != 0)
        return errno;
    if ((error = block_io_errno(pread(fd, back, sizeof back, 0), EIO)) != 0)
        return error;
    return memcmp(written, back, sizeof back) == 0 ? 0 : EIO;
}

/* The test file is unlinked at once, so that no service or backup stumbles over it. */
static int test_file_io(const char *path)
{
    unlink(path);
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600), error;
    if (fd < 0)
        return errno;
    unlink(path);
    error = write_and_verify_block(fd, O_DIRECT);
    if (error == EINVAL) /* The file system has no direct I/O. */
        error = write_and_verify_block(fd, 0);
    close(fd);
    return error;
}

/* A file system that is full, or does not let root write, would be no better on another node. */
static bool errno_is_full_or_forbidden(int error)
{
    return error == ENOSPC || error == EDQUOT || error == EACCES || error == EPERM ||
           error == EEXIST;
}

enum driver_outcome check_read_write(struct driver *d, const struct hold *hold)
{
    const char *what = "read", *where = hold->path;
    struct statvfs space;
    int error;

    driver_progress(driver_number(d, "CheckTimeout"), "the check of %s", hold->path);
    error = statvfs(hold->path, &space) != 0 ? errno : 0;
    if (error == 0 && hold->mount.device != 0 &&
        (error = read_first_block(hold_mount_device_path(hold))) != 0)
        where = hold_mount_device_path(hold);
    if (error == 0 && driver_number(d, "WriteCheck") != 0 && !options_say_read_only(d)) {
        what = "written";
        error = test_file_io(arena_printf(&d->call, "%s/.holdfast-check-%" PRIu64, where, d->id));
    }
    if (error == 0 || errno_is_full_or_forbidden(error))
        return DRIVER_DONE;
    return driver_fail(ERROR_IO_DEVICE, "%s cannot be %s: %s; see the kernel's log", where, what,
                       strerror(error));
}
