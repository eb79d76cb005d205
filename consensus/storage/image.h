/* The envelope of a snapshot: position, length and a checksum of our own.
 *
 * libraft checks the metadata of a snapshot but not its data (uv_snapshot.c
 * reads the file and hands it over), so a flipped bit on the disk would become
 * state. Every snapshot therefore begins with
 *
 *   8 bytes "HFSNAP01", u64 position, u64 length, u64 XXH3 of position, length
 *   and state, then the state, zero-padded to a multiple of 8
 *
 * and a snapshot is restored only if its state agrees with this header. Pure functions. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_IMAGE_H
#define HOLDFAST_CONSENSUS_STORAGE_IMAGE_H

#include <stdint.h>

#include "base/bytes.h"

enum { IMAGE_HEADER_BYTES = 32 };

/* Reserve room for the header in an empty `out`. Append the state after it. */
void image_begin(struct bytes *out);
void image_end(struct bytes *out, uint64_t position);
/* Get the state inside (borrowed). Returns false if the header does not agree with it. */
bool image_open(const void *data, size_t len, uint64_t *ret_position, const uint8_t **ret_state,
                size_t *ret_len);
/* Return whether image_open() would succeed. */
bool image_is_intact(const void *data, size_t len);

/* Largest state that fits into a snapshot. With a larger state, no snapshot could ever replace old
 * entries of the log, and a node that lacks these entries could never catch up. */
#define CONSENSUS_STATE_BYTES_MAX ((uint64_t)256 << 20)

#endif
