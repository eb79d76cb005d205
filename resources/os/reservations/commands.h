/* Sends individual persistent reservation commands. The safety checks are in reservation.h.
 *
 * A SCSI disk gets the type "write exclusive, registrants only": every registered path of ANY node
 * may write. A VM's single path may be several paths on its hypervisor, which registers them all.
 * "Write exclusive" lets only the holder write. It is for NVMe, where the holder is a whole host,
 * and for a single path that cannot or must not have the other type. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_COMMANDS_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_COMMANDS_H

#include "resources/os/reservations/disk.h"

enum { DISK_TYPE_EXCLUSIVE = 1, DISK_TYPE_REGISTRANTS = 5 };
enum { DISK_KEYS_MAX = 255 };

struct disk_holder {
    unsigned type; /* 0: the disk is not reserved. */
    uint64_t key;  /* The holder's key. 0 for "all registrants", which only other programs use. */
};

struct disk_keys {
    unsigned count;
    bool has_repeats;             /* Several paths have the same key. */
    uint64_t keys[DISK_KEYS_MAX]; /* Each key once, however many paths have registered it. */
};

static inline unsigned disk_type(const struct disk *d)
{
    return d->multipath || (d->offers_registrants && !d->is_exclusive) ? DISK_TYPE_REGISTRANTS
                                                                       : DISK_TYPE_EXCLUSIVE;
}

enum disk_result disk_read_reservation(struct disk *d, struct disk_holder *ret);
enum disk_result disk_read_keys(struct disk *d, struct disk_keys *ret);
bool disk_keys_contain(const struct disk_keys *keys, uint64_t key);

/* Register `key` for this node. It replaces the node's old key, even if that holds the disk. */
enum disk_result disk_register(struct disk *d, uint64_t key);
/* Change the key of each working path that has the key `from`; 0 stands for no registration.
 * DISK_CONFLICT: a path has another key. This is no way to test a key on a single path: if one of a
 * hypervisor's paths conflicts, libmpathpersist unregisters the others, which releases the disk. */
enum disk_result disk_replace_key(struct disk *d, uint64_t from, uint64_t to);
/* Remove this node's registration if it has `key`. That releases the disk if the node holds it. */
enum disk_result disk_unregister(struct disk *d, uint64_t key);
/* Reserve a free disk. Succeeds also if this node holds the disk already. */
enum disk_result disk_reserve(struct disk *d, uint64_t key);
/* Send RESERVE with the holder's key: a no-op that succeeds only on the path holding the disk. */
enum disk_result disk_reserve_again(struct disk *d, struct disk_holder holder);
/* Remove the registrations of `victim`, and abort its commands unless `cannot_abort` gets set. This
 * node becomes the holder only if `victim` was: read the holder afterwards. */
enum disk_result disk_preempt(struct disk *d, uint64_t key, uint64_t victim);
/* Preempt this node's own key, and register it again. That changes the reservation type in one
 * step, and removes the node's old sessions. Call it only while the disk is not mounted here. */
enum disk_result disk_preempt_own_key(struct disk *d, uint64_t key);
/* Ask each path whether it would accept a write, and write nothing. DISK_CONFLICT: one would not.
 * QEMU answers an empty write itself, so `flushes` adds a flush, which it passes on. */
enum disk_result disk_probe_write(struct disk *d, bool flushes);
/* Remove the reservation and all registrations. This node must be registered with `key`. */
enum disk_result disk_clear_all_keys(struct disk *d, uint64_t key);

#endif
