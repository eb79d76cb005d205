/* Lets a node restart once after its replica has diverged from the majority's
 * (node/replica/digest_vote.h).
 *
 * A restart cures a bit flip in memory, and the state on the disk is usually right. The next
 * process reads that state and compares it with the other nodes' digests again. But the disk is
 * wrong as well if a snapshot was written from the wrong memory. So the first divergence stops the
 * process, and is recorded in the file `doubted` of the data directory. A second one makes the
 * directory unusable permanently, unless a majority has meanwhile confirmed the replica at that
 * position or a later one.
 *
 * Blocks for as long as the disk takes, but only after a divergence. */
#ifndef HOLDFAST_NODE_HOST_DIVERGENCE_RETRY_H
#define HOLDFAST_NODE_HOST_DIVERGENCE_RETRY_H

#include <stdint.h>

struct divergence_retry {
    const char *dir;   /* The data directory; borrowed. */
    uint64_t position; /* Log position at which this replica first diverged; 0: none. */
};

void divergence_retry_open(struct divergence_retry *d, const char *dir);
/* Record that this node's replica has diverged at log `position`. Returns whether the node may
 * restart from its disk; false if it has tried that already, or if the file cannot be written. */
bool divergence_retry_record(struct divergence_retry *d, uint64_t position);
/* Clear the recorded divergence, because a majority has confirmed this replica at `position`. */
void divergence_retry_clear(struct divergence_retry *d, uint64_t position);

#endif
