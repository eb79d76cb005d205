/* Chooses which nodes vote: the next single change of the raft configuration.
 *
 * Pure: takes the members, with their roles and sites and whether they are up, and returns at most
 * one change with its reason. The leader asks again when that change is done
 * (node/quorum/membership/members.c). So a pending request is kept in the cluster's state, as a
 * goal, and not in any node's memory.
 *
 * The first rule that applies decides:
 * 1. Evicted servers are removed. Voters are removed last, and only while the others have a
 *    majority. Before a voter that is up goes, a standby is promoted, so that there are never just
 *    two voters: with two, neither may fail.
 * 2. If a voter is about to stop in good order or to be switched off, and the others would have no
 *    majority without it, it gives its vote to a standby. The standby is promoted first, then the
 *    voter is demoted.
 * 3. A new member is added as a spare, then becomes a standby: it gets the log.
 * 4. The voters are an odd number, at most seven, as many as the members allow. While there are
 *    fewer, standbys that are up are promoted; while there are more, voters are demoted, lost ones
 *    first.
 * 5. A voter that has been down for the grace period is replaced by a standby that is up: the lost
 *    voter is demoted first, before rule 4 promotes a standby.
 * 6. If one site or rack has no voter and another has several, a standby in the first replaces a
 *    voter in the second.
 *
 * Invariant: after a removal or a demotion, the voters that are up are a majority of those that
 * remain. The leader is never demoted or removed: it hands over first.
 *
 * Invariant: a voter that was just promoted is not needed for a majority. Example: of A, B and the
 * dead C, A and B decide, with and without C. If D were promoted while C still votes, A and B would
 * be two of four, and the death of D would cost them their majority. So C is demoted first, or
 * waited for. The exception is the promotion from one voter to two: there is no other way to
 * three. */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_VOTERS_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_VOTERS_H

#include <stdint.h>

enum { VOTERS_MAX = 7 };

enum voter_role { VOTER_ABSENT, VOTER_SPARE, VOTER_STANDBY, VOTER_VOTER };

struct voter_member {
    uint32_t id;
    enum voter_role role;
    bool departing; /* Evicted. */
    bool up;        /* For a voter: it answers the leader, so it counts for a majority. */
    bool answered;  /* Has answered the roll call for the next change (members.h). */
    bool lost;      /* Down for longer than the grace period. */
    bool leaving;   /* Stopping in good order, or being fenced; never if roles are fixed. */
    bool gone;      /* Has reported its end: it votes as long as it is needed (stop.c). */
    bool leader;
    bool witness;
    const char *site, *rack; /* "": none. */
};

enum voter_change_kind {
    VOTER_CHANGE_NONE,
    VOTER_CHANGE_ADD,
    VOTER_CHANGE_ASSIGN,
    VOTER_CHANGE_REMOVE,
    VOTER_CHANGE_TRANSFER, /* Transfer the leadership away from `id`. */
};

struct voter_change {
    enum voter_change_kind kind;
    uint32_t id;          /* With NONE: an evicted voter that must stay for now, or 0. */
    enum voter_role role; /* With ASSIGN: the new role. */
    const char *why;      /* Static. NULL: nothing is to be done. */
};

/* Which of the rules apply. */
enum voters_mode {
    VOTERS_FIXED,     /* Roles are fixed: rules 1 to 3, and rule 1 promotes only if it must. */
    VOTERS_HEARSAY,   /* For a new leader, which does not know for itself which nodes are up: rules
                       * 1 to 3. If rule 1 would promote a standby first, the removal waits. */
    VOTERS_AUTOMATIC, /* All rules. */
};

struct voter_change voters_next(const struct voter_member *members, unsigned count,
                                enum voters_mode mode);
/* Like voters_next(), but only add and remove members without a vote. */
struct voter_change voters_next_for_non_voters(const struct voter_member *members, unsigned count);
/* Get the change that rule 2 asks for. While there is one, a node that stops must wait. */
struct voter_change voters_relieve(const struct voter_member *members, unsigned count);

/* Return whether `change` gives a member a vote, or takes one. */
bool voters_are_changed(const struct voter_member *members, unsigned count,
                        const struct voter_change *change);
/* Return whether a majority of the voters after `change` has `answered`, and so has the member that
 * gets a vote by it. */
bool voters_have_answered(const struct voter_member *members, unsigned count,
                          const struct voter_change *change);

#endif
