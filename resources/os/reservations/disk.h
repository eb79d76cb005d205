/* A shared disk that takes persistent reservations: opening it, and what is known about it.
 * reservation.h takes and releases the disk; commands.h has the single commands.
 *
 * All functions block while the storage hangs, need root, and log nothing. After any result but
 * DISK_OK, `error` has the cause and the remedy, without a final period. One thread per disk. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_DISK_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_DISK_H

#include <stdint.h>
#include <string.h>

enum disk_result {
    DISK_OK,
    /* This node cannot reserve the disk until its setup changes. Only this result justifies falling
     * back to another disk protection. */
    DISK_UNSUPPORTED,
    /* No usable answer now. It says nothing about the holder, and a command may have had effect. */
    DISK_UNAVAILABLE,
    DISK_INVALID,    /* The caller named a wrong device or key. */
    DISK_CONFLICT,   /* The disk refuses this node: its key, or the key to preempt, is gone. */
    DISK_SUPERSEDED, /* A later owner of the same group holds the disk. */
    DISK_FOREIGN,    /* Another group, cluster or program uses the disk. */
};

enum { DISK_PATH_BYTES = 256, DISK_ID_BYTES = 160, DISK_ERROR_BYTES = 768 };

struct disk {
    char path[DISK_PATH_BYTES]; /* Device path of the whole disk. */
    /* The WWID, such as "naa.6001405...": equal on all nodes and paths, printable, and without
     * spaces. "" if the disk reports none. */
    char id[DISK_ID_BYTES];
    bool by_partition; /* The caller named the disk's only partition. */
    bool multipath;    /* The disk is a dm-multipath map. */
    bool nvme; /* An NVMe disk. The Linux target ignores a preempt of other keys by the holder. */
    bool persists;     /* Reservations survive a target restart. Certain only after disk_take(). */
    bool cannot_abort; /* A preempt could not abort the fenced node's outstanding commands. */
    bool offers_registrants; /* The disk supports "registrants only" (commands.h). */
    bool is_exclusive;       /* On a single path, prefer "write exclusive" to "registrants only". */
    char error[DISK_ERROR_BYTES];
    const char *node; /* Node name for the advice in `error`. May be set after opening. */

    const struct disk_transport *transport; /* Sends the commands to the disk. */
    void *data;                             /* Private data of `transport`. */
};

/* Return whether the disk is served by the Linux SCSI target (LIO), which has some quirks. */
static inline bool disk_is_lio_target(const struct disk *d)
{
    return strncmp(d->id, "naa.6001405", strlen("naa.6001405")) == 0;
}

/* Open a whole disk or a multipath map, or its only partition, and find out whether it takes
 * reservations. Changes nothing on the disk. Files, volumes and other partitions are
 * DISK_UNSUPPORTED: block_underlying_disks() finds the disks below them. One path of a map is
 * DISK_INVALID. */
enum disk_result disk_open(struct disk *d, const char *path);
/* Open the disk with the WWID `id`, skipping the first `skip` matches: LUNs of two servers may
 * share a WWID. Returns DISK_UNAVAILABLE if this node sees no further match. */
enum disk_result disk_open_by_wwid(struct disk *d, const char *id, unsigned skip);
/* Close the disk, keeping its reservation and public fields. Safe if `d` is zeroed or not open. */
void disk_close(struct disk *d);

/* Check that this node has what disk_take() needs besides the disk: for a multipath
 * map, mpathpersist, and multipathd with `reservation_key file`. Changes nothing. */
enum disk_result disk_check_setup(struct disk *d);

/* Read the first block and write it back, bypassing the cache, over each working path. Nothing else
 * may write to the disk meanwhile. DISK_OK: a write was accepted. DISK_CONFLICT: the reservation
 * refused it on all paths that answered. */
enum disk_result disk_try_write(struct disk *d);

#endif
