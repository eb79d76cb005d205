#include "node/quorum/witness/disk/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/mount.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log/log.h"
#include "base/os/spawn.h"
#include "resources/os/reservations/block.h"
#include "resources/os/reservations/rescan.h"

enum { BLOCK_BYTES = 4096, CHUNK_BYTES = 64 << 10, MIB = 1 << 20 };

bool volume_fail(struct volume *v, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(v->why, sizeof v->why, format, args);
    va_end(args);
    return false;
}

static bool fail_with_errno(struct volume *v, const char *what)
{
    return volume_fail(v, "cannot %s %s: %s", what, v->disk.path, strerror(errno));
}

bool volume_record_result(struct volume *v, enum disk_result result)
{
    return result == DISK_OK || volume_fail(v, "%s", v->disk.error);
}

/* --------------------------------------------------------------------- opening */

static off_t disk_size(const struct volume *v)
{
    return lseek(v->fd, 0, SEEK_END) / BLOCK_BYTES * BLOCK_BYTES;
}

static bool validate_and_open_device(struct volume *v)
{
    const char *path = v->disk.path;

    /* Refuse multipath: there, a node could write as soon as it registers a key to compete. */
    if (v->disk.multipath)
        return volume_fail(v,
                           "%s is a multipath device, but a witness disk must have one path from "
                           "each node. Use another disk, or a third machine",
                           path);
    /* Refuse NVMe: Linux's target does not let the holder remove a competing node's key. */
    if (v->disk.nvme)
        return volume_fail(v, "%s is an NVMe disk, but the witness needs a SCSI disk", path);
    if (v->disk.by_partition)
        return volume_fail(v, "the witness needs a whole disk, not a partition of %s", path);
    if (v->disk.id[0] == '\0')
        return volume_fail(v, "%s reports no WWID, so the other node cannot find it", path);
    v->fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
    if (v->fd < 0)
        return fail_with_errno(v, "open");
    return disk_size(v) >= (off_t)VOLUME_MIB_MIN * MIB ||
           volume_fail(v, "%s is smaller than %d MiB", path, VOLUME_MIB_MIN);
}

bool volume_open(struct volume *v, const char *path)
{
    return volume_record_result(v, disk_open(&v->disk, path)) && validate_and_open_device(v);
}

/* Try each disk with the WWID `id`: two servers that run the iSCSI target tgt may share WWIDs. */
bool volume_find(struct volume *v, const char *id, const char *uuid)
{
    unsigned count = 0;

    for (; disk_open_by_wwid(&v->disk, id, count) == DISK_OK; count++) {
        if (uuid[0] != '\0' && validate_and_open_device(v) && volume_has_uuid(v, uuid))
            return true;
        volume_close(v);
    }
    if (count > 1)
        return volume_fail(v,
                           "%u disks of this node have the WWID %s. Give each LUN its own WWID, or "
                           "leave only one path to the witness disk",
                           count, id);
    return volume_record_result(v, disk_open_by_wwid(&v->disk, id, 0)) &&
           validate_and_open_device(v);
}

void volume_close(struct volume *v)
{
    if (v->mount_fd >= 0)
        close(v->mount_fd);
    if (v->fd >= 0)
        close(v->fd);
    v->fd = v->mount_fd = -1;
    disk_close(&v->disk);
}

/* -------------------------------------------------------------------- contents */

static bool read_at(struct volume *v, off_t at, uint8_t *ret, size_t len)
{
    errno = EIO;
    return pread(v->fd, ret, len, at) == (ssize_t)len || fail_with_errno(v, "read");
}

bool volume_has_uuid(struct volume *v, const char *digits)
{
    enum { MBR_MAGIC_AT = 510, EXT4_MAGIC_AT = 1024 + 0x38, EXT4_UUID_AT = 1024 + 0x68 };
    _Alignas(BLOCK_BYTES) uint8_t block[BLOCK_BYTES];
    char uuid[WITNESS_UUID_DIGITS + 1];

    if (!read_at(v, 0, block, sizeof block))
        return false;
    for (size_t i = 0; i < WITNESS_UUID_DIGITS / 2; i++)
        snprintf(uuid + 2 * i, 3, "%02x", block[EXT4_UUID_AT + i]);
    /* Check the magic numbers, too: wipefs and fdisk leave the old UUID on a reused disk. */
    bool is_ext4 = memcmp(block + EXT4_MAGIC_AT, "\x53\xef", 2) == 0 && block[MBR_MAGIC_AT] == 0;
    return (is_ext4 && strncmp(uuid, digits, strlen(digits)) == 0) ||
           volume_fail(v,
                       "%s does not have the witness's file system: it was overwritten, or is "
                       "another disk with the same WWID",
                       v->disk.path);
}

/* Map `at`, from 0 to 2 MiB, to an offset in the disk's first MiB or its last MiB. */
static off_t offset_in_first_or_last_mib(const struct volume *v, off_t at)
{
    return at < MIB ? at : disk_size(v) - MIB + (at - MIB);
}

bool volume_is_blank(struct volume *v)
{
    _Alignas(BLOCK_BYTES) uint8_t chunk[CHUNK_BYTES];

    for (off_t at = 0; at < (off_t)2 * MIB; at += CHUNK_BYTES) {
        if (!read_at(v, offset_in_first_or_last_mib(v, at), chunk, sizeof chunk))
            return false;
        if (chunk[0] != 0 || memcmp(chunk, chunk + 1, sizeof chunk - 1) != 0)
            return volume_fail(v,
                               "%s is not empty. Check it with `lsblk -f`; --force formats it, "
                               "and destroys its data",
                               v->disk.path);
    }
    return true;
}

bool volume_is_unused(struct volume *v)
{
    int fd = open(v->disk.path, O_RDONLY | O_EXCL | O_CLOEXEC);

    if (fd < 0 && errno == EBUSY)
        return volume_fail(v, "%s is mounted or otherwise in use on this node", v->disk.path);
    if (fd < 0)
        return fail_with_errno(v, "open");
    bool done = ioctl(fd, BLKFLSBUF, 0) == 0 || fail_with_errno(v, "drop the cache of");
    close(fd);
    return done;
}

/* Consume the write errors of an earlier mount, which the device's next sync would report. */
static void clear_write_errors(const struct volume *v)
{
    (void)file_sync(v->disk.path);
}

bool volume_erase_signatures(struct volume *v)
{
    static const uint8_t zeros[BLOCK_BYTES];

    clear_write_errors(v);
    int fd = open(v->disk.path, O_WRONLY | O_EXCL | O_CLOEXEC);
    bool done = fd >= 0;

    for (off_t at = 0; done && at < (off_t)2 * MIB; at += BLOCK_BYTES)
        done = pwrite(fd, zeros, sizeof zeros, offset_in_first_or_last_mib(v, at)) == sizeof zeros;
    done = (done && fsync(fd) == 0) || fail_with_errno(v, "write to");
    if (fd >= 0)
        close(fd);
    return done;
}

bool volume_format(struct volume *v, const char *uuid)
{
    char dashed[WITNESS_UUID_DIGITS + 5];
    /* List the ext4 features: the other node's kernel may lack defaults such as orphan_file. */
    char features[] = "-Onone,has_journal,ext_attr,dir_index,filetype,extent,64bit,flex_bg,"
                      "sparse_super,large_file,huge_file,dir_nlink,extra_isize,metadata_csum";
    /* Use 256-byte inodes: they store the file creation time, which generation_file.h needs. */
    const char *const argv[] = {"mkfs.ext4",
                                "-qF",
                                "-b4096",
                                "-I256",
                                "-N4096",
                                "-m0",
                                "-Enodiscard",
                                "-eremount-ro",
                                "-Lholdfast-witness",
                                features,
                                "-U",
                                dashed,
                                v->disk.path,
                                NULL};
    const struct spawn_plan plan = {
        .argv = argv, .output = STDERR_FILENO, .limit_ms = SPAWN_FOREVER};
    struct spawn mkfs;

    snprintf(dashed, sizeof dashed, "%.8s-%.4s-%.4s-%.4s-%.12s", uuid, uuid + 8, uuid + 12,
             uuid + 16, uuid + 20);
    spawn_run(&mkfs, &plan);
    if (mkfs.error != 0)
        return volume_fail(v, "cannot run mkfs.ext4: %s. Install e2fsprogs", strerror(mkfs.error));
    return mkfs.status == 0 ||
           volume_fail(v, "mkfs.ext4 has failed on %s: read the kernel's log", v->disk.path);
}

/* -------------------------------------------------------------------- mounting */

static bool rescan_witness_disk(struct volume *v)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct stat s;

    if (fstat(v->fd, &s) != 0)
        return fail_with_errno(v, "rescan");
    struct rescan r = rescan_disk(block_directory(s.st_rdev, &a), &a);
    bool done = r.fault == NULL || volume_fail(v, "%s", r.fault);
    if (r.warning != NULL)
        log_warn("witness", "%s", r.warning);
    return done;
}

bool volume_mount(struct volume *v)
{
    if (!rescan_witness_disk(v) || !volume_is_unused(v))
        return false;
    clear_write_errors(v);
    /* Flush the former host's unsynced writes: the witness treats all that it reads as durable. */
    if (!file_sync(v->disk.path))
        return fail_with_errno(v, "flush");
    int context = (int)syscall(SYS_fsopen, "ext4", FSOPEN_CLOEXEC);
    if (context >= 0 &&
        syscall(SYS_fsconfig, context, FSCONFIG_SET_STRING, "source", v->disk.path, 0) == 0 &&
        syscall(SYS_fsconfig, context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
        v->mount_fd = (int)syscall(SYS_fsmount, context, FSMOUNT_CLOEXEC,
                                   MOUNT_ATTR_NOATIME | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC);
    bool done = v->mount_fd >= 0 || fail_with_errno(v, "mount");
    if (context >= 0)
        close(context);
    return done;
}

void volume_stop_writes(struct volume *v)
{
    uint32_t no_log_flush = 2;
    int fd = openat(v->mount_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0)
        return;
    (void)ioctl(fd, _IOR('X', 125, uint32_t), &no_log_flush); /* EXT4_IOC_SHUTDOWN */
    close(fd);
}
