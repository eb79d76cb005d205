/* The witness disk and its file system, as one node sees them.
 *
 * The mount is attached to no directory. So nothing else on the node can use it or keep it busy,
 * and the kernel removes it with the last descriptor, however the processes exit.
 *
 * All functions block while the disk hangs. After a failure, `why` has the reason. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_DISK_VOLUME_H
#define HOLDFAST_NODE_QUORUM_WITNESS_DISK_VOLUME_H

#include "api/witness.h"
#include "resources/os/reservations/disk.h"

enum { VOLUME_WHY_BYTES = 350, VOLUME_MIB_MIN = 128 };

struct volume {
    struct disk disk;
    int fd;       /* The device, opened for direct reads; -1: closed. */
    int mount_fd; /* The root of the file system; -1: not mounted. */
    char why[VOLUME_WHY_BYTES];
};
#define VOLUME_INIT ((struct volume){.fd = -1, .mount_fd = -1})

static inline bool volume_is_open(const struct volume *v)
{
    return v->fd >= 0;
}

/* Format the error message into `v->why`, and return false. */
bool volume_fail(struct volume *v, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Return whether `result` is DISK_OK; otherwise copy the disk's error message to `v->why`. */
bool volume_record_result(struct volume *v, enum disk_result result);

/* Open the disk by its path, or by its WWID. Both refuse a disk that cannot be a witness. Of
 * several disks with that WWID, only the one with the file system `uuid` will do. */
bool volume_open(struct volume *v, const char *path);
bool volume_find(struct volume *v, const char *id, const char *uuid);
/* Unmount and close the witness disk. Its SCSI reservation stays. */
void volume_close(struct volume *v);

/* Check that the disk has a file system whose UUID begins with these hexadecimal digits. */
bool volume_has_uuid(struct volume *v, const char *digits);
/* Check that the first and the last MiB, where all common formats have a signature, are zero. */
bool volume_is_blank(struct volume *v);
/* Check that nothing on this node has mounted or claimed the disk, and empty the node's cache. */
bool volume_is_unused(struct volume *v);

/* This node must hold the disk's SCSI reservation to call the next functions. */
bool volume_erase_signatures(struct volume *v);
bool volume_format(struct volume *v, const char *uuid);
bool volume_mount(struct volume *v);

/* Shut the file system down, so that not even its unmount writes: the disk may be unreserved. */
void volume_stop_writes(struct volume *v);

#endif
