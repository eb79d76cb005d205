/* A voter without a process, for a cluster of two servers (node/quorum/witness/pair/round.h).
 *
 * The third voter is a server of Raft's configuration, but consensus.h does not list it: its id
 * lies above those of all nodes, and nothing is ever sent to it. Only consensus_voter_count()
 * counts it. Code that counts the listed voters therefore asks for both servers, which is safe.
 *
 * While this node *casts* the third vote, it answers its own Raft in that voter's name: it grants
 * each vote, and acknowledges what this node's disk has stored. The caller must make sure that the
 * two servers never cast it at the same time. Loop thread. */
#ifndef HOLDFAST_CONSENSUS_THIRD_VOTE_H
#define HOLDFAST_CONSENSUS_THIRD_VOTE_H

#include "consensus/consensus.h"

/* Stands for the third voter where voters are counted by the ids of nodes. */
#define THIRD_VOTER UINT32_MAX

/* The third voter of the newest configuration here. */
struct third_voter {
    uint64_t id;       /* Random, and never used twice. */
    const char *label; /* As given to consensus_add_third_voter(). Borrowed for this turn. */
    bool votes;        /* False while it is being added. */
    bool is_cast;      /* This node casts the vote. Implies `votes`. */
};

/* Returns false if the newest configuration has no third voter. `c` may be NULL. */
bool consensus_get_third_voter(const struct consensus *c, struct third_voter *ret);
/* Return whether the newest configuration has a third voter that votes. */
bool consensus_has_third_vote(const struct consensus *c);
bool consensus_casts_third_vote(const struct consensus *c);

/* Begin or stop casting the vote of the third voter `id`. This has no effect on any other third
 * voter, nor while `id` has no vote. 0 stops it. */
void consensus_cast_third_vote(struct consensus *c, uint64_t id);

/* Change the configuration, as consensus_add() and its siblings do. The third voter is added as a
 * spare. It needs no log to be promoted. */
[[nodiscard]] uint32_t consensus_add_third_voter(struct consensus *c, uint64_t random,
                                                 const char *label);
[[nodiscard]] uint32_t consensus_promote_third_voter(struct consensus *c);
[[nodiscard]] uint32_t consensus_remove_third_voter(struct consensus *c);

/* This node's view of the other voter of a pair. Times are by clock_boot_ms(). */
struct pair_progress {
    uint64_t heard_ms; /* When a Raft message last came from another voter; 0: never. */
    /* Since when nothing was committed, although this node has stored an entry or knows no leader;
     * 0: nothing waits. */
    uint64_t undecided_ms;
    bool peer_keeps_up; /* The peer leads, or it has had all that was committed a moment ago. */
};
struct pair_progress consensus_get_pair_progress(const struct consensus *c);

/* Stop casting the vote, and have an entry committed without it. */
void consensus_begin_joint_barrier(struct consensus *c);
/* Return whether the two servers have committed together since that call, and this node has not
 * cast the vote meanwhile. Both then have every committed entry on their disks, and know every term
 * that this node has led alone.
 *
 * A leader needs a new entry for this, since the third voter has acknowledged the earlier ones. A
 * follower needs none: an entry of the peer's present term cannot have been committed by this node
 * alone, and follows all that were. */
bool consensus_has_passed_joint_barrier(const struct consensus *c);

#endif
