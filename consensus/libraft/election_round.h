/* Times the rounds of an election: a failed one costs no whole timeout, and slow disks still elect.
 *
 * A follower asks for votes when it has heard of no leader for T to 2T, where T is the election
 * timeout. A candidate that got no majority waits T to 2T again (election.c, electionResetTimer).
 * With pre-vote, nearly half of all elections include this second wait: the first server that asks
 * is refused by all servers that still believe in the dead leader (recv_request_vote.c,
 * has_leader). If their logs are shorter than the candidate's, only this candidate can win, and
 * only up to 2T later. The election takes up to 4T in all, and leases run out meanwhile.
 *
 * So the timeout of a round is shortened as soon as the round has begun:
 *
 * - a pre-vote round to T/8 .. T/4. It changes neither term nor vote on any node, so asking more
 *   often costs messages only, and a server that still hears a leader goes on refusing;
 * - the first real round, in which two candidates may have taken each other's votes, to T/4 ..
 *   3T/4. The second keeps libraft's own timeout, since writing a vote to the disk may take longer
 *   than the short one.
 *
 * If the voters need more than 2T to write term and vote, every vote would arrive after its round,
 * for as long as their disks are slow. Two rules prevent that:
 *
 * - A server's timeout begins again when its own slow write has ended. Otherwise a voter would
 *   stand against the candidate to which it has just sent its vote.
 * - From the third term without a leader, real rounds double in length, up to 32T. Followers keep
 *   their timeouts, so a long round delays no other candidate. The length of the last write would
 *   be a worse measure: the voters' disks may be slower, and a stall may be over. A term counts
 *   only if a message came in it: a candidate that is cut off must be quick when it is back.
 *
 * A leader that fails right after its election has renewed no lease, and another 2T would be too
 * long. So a follower waits only T .. 9T/8 for a leader until it has heard that leader for T.
 *
 * A leader that has heard no majority for T steps down, and then asks for pre-votes at once. Its
 * last heartbeats may still be on their way, since TCP repeats them. These heartbeats make the
 * other servers wait another T to 2T for a server that no longer leads. Its request for pre-votes
 * follows the heartbeats on the same connection, and ends that wait (forget_leader.h).
 *
 * Other timeouts are safe because raft's safety does not depend on time (Raft thesis, section 3.9).
 * These timeouts determine how long an election may take, which node/host/config/config.c compares
 * with the lease (check_timing()). Loop thread. */
#ifndef HOLDFAST_CONSENSUS_LIBRAFT_ELECTION_ROUND_H
#define HOLDFAST_CONSENSUS_LIBRAFT_ELECTION_ROUND_H

#include <raft.h>

struct election_round {
    raft_time began_ms; /* When the round last seen began, */
    raft_term term;     /* and its term: two can begin in one millisecond. */
    raft_term led_term; /* Term that this node led at the end of the last turn; 0: it did not. */
    bool candidate;     /* This node was a candidate at the end of the last turn. */
    bool voted;         /* A real round of this election has been shortened. */

    raft_term met_term; /* The last term whose leader this node has followed, */
    raft_time met_ms;   /* and when it first heard that leader. */
    unsigned usual_ms;  /* libraft's timeout, while the short one replaces it; otherwise 0. */

    raft_term seen_term;       /* The term at the end of the last turn. */
    unsigned leaderless_terms; /* Terms with contact since this node last knew a leader. */
    bool has_contact;          /* Set by the caller: a message has come in `seen_term`. */
    bool was_unsaved;          /* Term or vote were being written at the end of the last turn. */
};

/* Call it at the end of every loop iteration, before anything waits for a timer. */
void election_round_on_turn(struct election_round *r, struct raft *raft);
/* Call it after election_round_on_turn(). `is_unsaved`: term or vote are still being written.
 * `now_ms` is by raft's clock. */
void election_round_on_write(struct election_round *r, struct raft *raft, bool is_unsaved,
                             raft_time now_ms);

#endif
