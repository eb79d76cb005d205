/* Gives the tiebreaker of two nodes its vote, and takes it away (node/quorum/witness/pair/round.h).
 * These rules come before those of voters.h. Pure.
 *
 * While the cluster has a tiebreaker and exactly two members, the leader *seats* a third voter: it
 * adds it as a spare, waits until both nodes have a record of its first round, promotes the other
 * node, and then promotes the third voter. Further members get no vote while it is seated.
 *
 * A third voter belongs to one pair and one setting. If either changes, the leader removes it, and
 * later seats a new one. With both nodes up the third voter goes first. If the other node is down,
 * the winner takes that node's vote first, since it could commit nothing without either.
 *
 * Invariant: the third voter votes only beside the two nodes that have the record of its first
 * round, or beside one of them that has won. */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_SEATING_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_SEATING_H

#include "groupmgr/state/nodes/tiebreaker.h"
#include "node/quorum/membership/voters.h"

/* This node's knowledge of the tiebreaker. */
struct seat {
    char token[TIEBREAKER_TOKEN_DIGITS + 1]; /* Of the setting; "": the cluster has none. */
    uint64_t voter; /* The third voter that the next members describe; 0: none. */
    bool exists;    /* The newest configuration has a third voter. */
    bool votes;
    bool is_cast;  /* This node casts its vote. */
    bool is_void;  /* The third voter is of another setting, or a node has lost its record. */
    bool is_ready; /* The third voter's record is on both nodes. */
    bool self_can_go_on, peer_can_go_on; /* The node would get the third vote if it needed it. */
};

/* Get the next change; the third voter's id in it is THIRD_VOTER. Returns false if voters_next() is
 * to decide. `members` lacks the third voter. */
bool seating_next(const struct voter_member *members, unsigned count, const struct seat *seat,
                  struct voter_change *ret);

#endif
