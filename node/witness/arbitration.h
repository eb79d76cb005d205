/* How two nodes compete for the witness disk. A challenger registers a new key. The holder defends
 * the disk by removing such keys. A challenger whose key has survived long enough preempts the
 * holder that it has challenged.
 *
 * The disk is all that the two nodes share then, so the key carries the challenger's rank: how well
 * clients can reach it. The holder stops defending against a challenger that outranks it for some
 * seconds. With equal ranks the holder stays, so the loss of a whole switch moves nothing.
 *
 * Invariant: a mount that has lost the disk never writes again. Only a registered node can write;
 * the winner removes all other keys before it mounts; the
 * reservation is never released; and a node registers only while it has no mount. Every later
 * command names the node's key, which the disk refuses once it is removed. So a node may pause
 * anywhere. tests/model/witness.pml has the model. */
#ifndef HOLDFAST_NODE_WITNESS_ARBITRATION_H
#define HOLDFAST_NODE_WITNESS_ARBITRATION_H

#include "node/witness/volume.h"

enum { ARBITRATION_RANK_MAX = 15 };
/* COMPAT(level 4): former releases never take a disk that is reserved as "registrants only". */
enum { ARBITRATION_REGISTRANTS_LEVEL = 5 };

struct arbitration {
    uint64_t level; /* The cluster's functional level, set by the caller. */
    uint64_t key;
    bool is_challenging;
    uint64_t rival, since_ms; /* The challenged key, and since when. */
    unsigned rank;            /* This node's, set by the caller. Any higher one is the maximum. */
    /* As the holder: when a challenger was last seen, and since when it has outranked this node. */
    uint64_t challenged_ms, outranked_ms;
    uint64_t taken_ms, contested_ms; /* When it took the disk, and first saw that challenger. */
    unsigned challenger_rank;
};

enum arbitration_result {
    ARBITRATION_WON,
    ARBITRATION_LOST,   /* For now. */
    ARBITRATION_FAILED, /* Nothing is known; see the volume's `why`. */
};

/* Begin or continue a challenge of `wait_ms`. A disk that is free, or held by a former key of
 * `node`, is taken at once. One that a resource or another program holds is never taken. */
enum arbitration_result arbitration_compete(struct arbitration *a, struct volume *v, uint32_t node,
                                            uint64_t wait_ms);
void arbitration_withdraw(struct arbitration *a, struct volume *v);
/* Check that this node still holds the disk. If it `defends`, remove the challengers. */
enum arbitration_result arbitration_hold(struct arbitration *a, struct volume *v, bool defends);
/* Return whether the holder has seen a challenger lately. */
bool arbitration_is_challenged(const struct arbitration *a);
/* Return whether the holder leaves the disk to a challenger of higher rank. */
bool arbitration_yields(const struct arbitration *a);
/* Return whether the challenger outranks the holder, or may yet turn out to. Either lasts for some
 * seconds only. */
bool arbitration_may_yield(const struct arbitration *a);
/* Read the holder's key, or 0. Fails if the holder is no witness. */
bool arbitration_read_holder(struct volume *v, uint64_t *ret);

#endif
