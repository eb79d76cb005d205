/* Takes a disk for the owner of a group, so that the disk refuses all former owners.
 *
 * Invariant: once disk_take() has succeeded, no node with a lower key writes to the
 * disk, wherever and however long that node was paused. The holder's key only rises, because a node
 * preempts only a lower key that it has read, and the disk refuses that if either key is gone. The
 * caller must:
 *
 * - take the disk before it reads what it will rely on, and before it writes;
 * - leave the reservation when the resource stops, or a paused node would find an open disk;
 * - never call disk_take() while this node has the disk mounted or has unwritten
 * data for it. If the type is "registrants only", the registration alone would let those writes
 * through.
 *
 * multipathd breaks the last rule if it is paused between finding its key and registering a path
 * that has returned. The holder's next disk_check_reservation() removes that registration.
 *
 * tests/model/disk.pml has the model. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_RESERVATION_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_RESERVATION_H

#include "resources/os/reservations/commands.h"

enum { DISK_TOKEN_BITS = 48, DISK_TAG_WITNESS = 0xffff };

/* Build a key from the tag of cluster and group, and a fencing token. No two nodes may ever use the
 * same key. Returns 0, which disk_take() refuses, if the token does not fit. */
static inline uint64_t disk_key(uint16_t tag, uint64_t token)
{
    return token >> DISK_TOKEN_BITS == 0 ? (uint64_t)tag << DISK_TOKEN_BITS | token : 0;
}
static inline uint16_t disk_key_tag(uint64_t key)
{
    return (uint16_t)(key >> DISK_TOKEN_BITS);
}
static inline uint64_t disk_key_fencing_token(uint64_t key)
{
    return key & ((UINT64_C(1) << DISK_TOKEN_BITS) - 1);
}

/* Predict whether the keys on the disk allow disk_take(). Only reads. */
enum disk_result disk_check_may_reserve(struct disk *d, uint64_t key);
/* Reserve the disk; call disk_check_setup() first. If this node holds it with `key` already,
 * nothing is registered unless the reservation type changes. The disk stays reserved throughout.
 * `ret_former`, unless NULL, gets the key that held it before, or 0. After a failure the node may
 * be the holder, but must not use the disk. */
enum disk_result disk_take(struct disk *d, uint64_t key, uint64_t *ret_former);
/* Quickly check that `key` holds the reservation. DISK_CONFLICT, DISK_SUPERSEDED and DISK_FOREIGN
 * mean that the disk is lost; other failures do not. Never registers a key. */
enum disk_result disk_check_reservation(struct disk *d, uint64_t key);
/* Like disk_check_reservation(), and prove that this node's working paths are registered. */
enum disk_result disk_verify_registration(struct disk *d, uint64_t key);
/* Remove the reservation and all keys, whoever owns them, provided that `holder` (0: no key) still
 * holds the disk. DISK_CONFLICT: a node has taken the disk since the caller read `holder`. */
enum disk_result disk_release(struct disk *d, uint64_t holder);

#endif
