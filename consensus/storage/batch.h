/* The content of a raft entry: the commands of one loop turn.
 *
 *   u32 magic "HFB1"   u32 count
 *   u64 stamp_ms       wall clock of the proposing leader
 *   u64 origin         node that proposed it
 *   u64 tag            number of the batch, which that node never repeats
 *   count x { u32 len, len bytes }, then zeros up to a multiple of 8
 *
 * Little-endian. The padding is a rule of libraft: an entry whose length is not a multiple of 8
 * corrupts the segment that it is written to (canonical/raft 180, 304). Pure functions. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_BATCH_H
#define HOLDFAST_CONSENSUS_STORAGE_BATCH_H

#include <stdint.h>

#include "base/bytes.h"

struct batch_header {
    uint64_t stamp_ms;
    uint64_t origin;
    uint64_t tag;
    uint32_t count;
};

/* Build a batch in three steps. `h->count` must be the number of batch_add() calls. */
void batch_begin(struct bytes *out);
void batch_add(struct bytes *out, const void *command, size_t len);
void batch_end(struct bytes *out, const struct batch_header *h);

/* Reads a batch. batch_open() sets the cursor to the first command. */
struct batch_cursor {
    const uint8_t *data;
    size_t len;
    size_t offset;
    uint32_t left;
};
/* Open the entry in `data`. Returns false unless all of it is well-formed. */
bool batch_open(struct batch_cursor *c, const void *data, size_t len, struct batch_header *ret);
/* Get the next command (borrowed); false after the last. */
bool batch_next(struct batch_cursor *c, const uint8_t **ret, size_t *ret_len);

#endif
