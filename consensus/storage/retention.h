/* Decides when to take a snapshot, and how many of the entries in it to keep in the log as well.
 *
 * Both limits are 8192 entries, so that a follower that lags a little, or restarts, is fed from the
 * log. It then needs no snapshot: to install one is slow, and libraft has bugs there. But an entry
 * holds all commands of a turn of the loop, and libraft keeps every entry in memory until it is
 * compacted away: under heavy load 16384 entries would be hundreds of megabytes. Therefore bytes
 * are counted as well: a snapshot is due after `RETENTION_BYTES`, and the log keeps at most that
 * many bytes of the snapshot's entries. Pure arithmetic; loop thread. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_RETENTION_H
#define HOLDFAST_CONSENSUS_STORAGE_RETENTION_H

#include <stddef.h>
#include <stdint.h>

#define RETENTION_BYTES ((uint64_t)16 << 20)

struct retention {
    unsigned threshold; /* As configured. */
    unsigned trailing;
    uint64_t bytes;  /* Applied since the last snapshot. */
    uint32_t *sizes; /* Ring of the last `trailing` entries' sizes. Owned. */
    unsigned next;
    unsigned count;
};

void retention_init(struct retention *r, unsigned threshold, unsigned trailing);
void retention_release(struct retention *r);
/* Note that an entry of `len` bytes was applied. */
void retention_note(struct retention *r, size_t len);
/* Return whether so many bytes were applied that a snapshot should be taken now. */
bool retention_is_due(const struct retention *r);
/* If a snapshot is taken now, get how many of its last entries to keep in the log; at least 1. */
unsigned retention_trailing(const struct retention *r);
/* After a snapshot, subtract the `bytes` of the entries that it contains from the count. */
void retention_restart(struct retention *r, uint64_t bytes);

#endif
