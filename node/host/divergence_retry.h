/* Lets a node start once more after its replica was outvoted
 * (node/replica/digest_vote.h).
 *
 * A wrong bit in memory is gone with the process, and the state on the disk is usually right. The
 * next process reads that state and compares it with the same ballots again. But the disk is wrong
 * as well if a snapshot was written from the wrong memory. So the first verdict ends the process,
 * and is noted in the file `doubted` of the data directory. A second verdict condemns the directory
 * permanently, unless a majority has meanwhile confirmed the copy at that position or a later one.
 *
 * Blocks for as long as the disk takes, but only when there is a verdict. */
#ifndef HOLDFAST_NODE_HOST_DIVERGENCE_RETRY_H
#define HOLDFAST_NODE_HOST_DIVERGENCE_RETRY_H

#include <stdbool.h>
#include <stdint.h>

struct divergence_retry {
    const char *dir;   /* Borrowed. */
    uint64_t position; /* Position of the first verdict; 0: none. */
};

void divergence_retry_open(struct divergence_retry *d, const char *dir);
/* Note a verdict at `position`. Returns whether the node may start again from its disk; false if it
 * has already restarted after a verdict, or if the verdict cannot be noted. */
bool divergence_retry_raise(struct divergence_retry *d, uint64_t position);
/* Forget the doubt, because the majority confirmed the copy at `position`. */
void divergence_retry_settle(struct divergence_retry *d, uint64_t position);

#endif
