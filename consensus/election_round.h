/* Shortens the rounds of an election, so that a failed one does not cost another whole time-out.
 *
 * A follower asks for votes when it has heard of no leader for T to 2T, where T is the election
 * time-out. A candidate that got no majority waits T to 2T again (election.c, electionResetTimer).
 * With pre-vote, nearly half of all elections cost that: the first to ask is refused by all servers
 * that still believe in the dead leader (recv_request_vote.c, has_leader). If their logs are
 * shorter than its own, it alone can win, up to 2T later: 4T in all, while leases run out.
 *
 * So the time-out of a round is shortened as soon as the round has begun:
 *
 * - a pre-vote round to T/8 .. T/4. It changes neither term nor vote on any node, so asking more
 *   often costs messages only, and a server that still hears a leader goes on refusing;
 * - the first real round, in which two candidates may have taken each other's votes, to T/4 ..
 *   3T/4. Later rounds keep libraft's own time-out, since writing a vote to the disk may take
 * longer than the short one.
 *
 * A leader that has heard no majority for T steps down, and then asks for pre-votes at once. Its
 * last heartbeats may still be on their way, since TCP repeats them. They make the others wait T to
 * 2T anew, for a leader that is none. Its request follows them on the same connection, and ends
 * that wait (forget_leader.h).
 *
 * This is safe because raft's safety does not depend on time (Raft thesis, section 3.9). These
 * time-outs determine how long an election may take, which node/config.c compares with the lease
 * (check_timing()). Loop thread. */
#ifndef HOLDFAST_CONSENSUS_ELECTION_ROUND_H
#define HOLDFAST_CONSENSUS_ELECTION_ROUND_H

#include <raft.h>
#include <stdbool.h>

struct election_round {
    raft_time began_ms; /* When the round last seen began, */
    raft_term term;     /* and its term: two can begin in one millisecond. */
    raft_term led_term; /* Term that this node led at the end of the last turn; 0: it did not. */
    bool candidate;     /* This node was one at the end of the last turn. */
    bool voted;         /* A real round of this election has been shortened. */
};

/* Call it at the end of every turn of the loop, before anything waits for a timer. */
void election_round_on_turn(struct election_round *r, struct raft *raft);

#endif
