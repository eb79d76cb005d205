/* Finds diverged replicas by a majority vote on their digests.
 *
 * After each pulse (node/quorum/lease/pulse.h) every node hashes its replica, and sends the digest
 * to the leader. The leader collects the digests for one log position, and writes them into a later
 * entry, the *ballot*. So all nodes read the same ballot, and each checks its own replica against
 * it (node/replica/replica.c).
 *
 * Invariant: a replica is declared corrupt only by a digest that more than half of all nodes have,
 * and that more than half of raft's voters have. Nodes that are down count, too. The invariant
 * holds because nothing else gives DIGEST_VOTE_DECIDED. Therefore:
 * - there is at most one such digest at a position, so no two nodes declare each other corrupt;
 * - the voters that agree are a majority, so the cluster goes on without the corrupt node;
 * - if only one node votes, as in most clusters of two nodes, that node does not check alone;
 * - one wrong bit never makes a good replica count as corrupt. A wrong bit in a node's state, even
 *   the leader's, changes only that node's vote. A wrong bit in a ballot changes only one vote. The
 *   leader decides nothing.
 *
 * The connection shows which node a vote comes from, and raft's configuration shows which nodes
 * there are. Neither is read from the state, since the state may be wrong.
 *
 * Two nodes cannot outvote each other: the result is DIGEST_VOTE_SPLIT, which stops no node. Pure.
 */
#ifndef HOLDFAST_NODE_REPLICA_DIGEST_VOTE_H
#define HOLDFAST_NODE_REPLICA_DIGEST_VOTE_H

#include <stdint.h>

#include "base/value.h"
#include "groupmgr/groupmgr.h"

enum { BALLOTS_KEPT = 16 };

struct vote {
    uint32_t node;
    uint64_t digest;
};

struct ballot {
    uint64_t position; /* The log position at which the replicas were hashed; 0: unused. */
    unsigned count;
    struct vote votes[NODES_MAX]; /* At most one digest for each node. */
};

struct replica_holder {
    uint32_t node;
    bool votes; /* The node votes in raft. */
};

/* The replica digests that this node has received lately. A zeroed struct is empty. */
struct digest_vote {
    struct ballot ballots[BALLOTS_KEPT]; /* A ring buffer. */
    unsigned next;
    uint64_t written; /* Log position of the last set of digests written to the Raft log. */
};

/* Start collecting the replica digests for log `position`, beginning with this node's own. */
void digest_vote_begin(struct digest_vote *c, uint64_t position, uint32_t self, uint64_t digest);
/* Add another node's replica digest. Drop it if this node collects none for that log position:
 * positions that a broken node invents must not push out real ones. */
void digest_vote_add(struct digest_vote *c, uint32_t node, uint64_t position, uint64_t digest);
/* Pick the set of replica digests to log next: the largest of those newer than the last one
 * written, and of equal ones the newest. Marks it as written. NULL: there is none. Borrowed until
 * the next call. */
const struct ballot *digest_vote_pick_next_ballot(struct digest_vote *c);

void ballot_write(const struct ballot *b, struct sink *s);
/* Parse a set of replica digests from the Raft log. Returns false if `v` is something else. */
bool ballot_read(const struct value *v, struct ballot *ret);

enum digest_vote_verdict {
    DIGEST_VOTE_OPEN,    /* No replica differs, but too few nodes have sent a digest. */
    DIGEST_VOTE_DECIDED, /* A majority of the replicas has the digest *ret_digest. */
    DIGEST_VOTE_SPLIT,   /* Replicas differ, and none has a majority. */
};
enum digest_vote_verdict ballot_find_majority_digest(const struct ballot *b,
                                                     const struct replica_holder *holders,
                                                     unsigned count, uint64_t *ret_digest);

#endif
