/* Makes a follower forget a leader that is silent or has stepped down, where libraft does not.
 *
 * Hazard stale-leader: in libraft, a server forgets its leader only when its election timeout has
 * passed and it stands for election (timeout.c, timeoutFollower). A server does not stand if it is
 * not a voter, or if it lets a server with a longer log lead (longest_log_first.h). Such a server
 * believes in the last leader forever. It reports that there is a leader, and refuses its
 * vote (recv_request_vote.c, has_leader). That vote may be needed: by the server with the longer
 * log, or because this server was promoted to a voter and has not been sent the entry that says so
 * (hazard unaware-voter).
 *
 * So such a server forgets a leader that it has not heard for an election timeout. That is when the
 * first voter may ask for its vote (Raft thesis, section 4.2.3).
 *
 * libraft also refuses its vote to the very server that it takes for the leader. But a server that
 * asks for votes in a later term has stepped down. So every follower forgets its leader when that
 * leader asks for votes in a later term.
 *
 * A follower does not stand either while it writes entries or a snapshot, which lasts for as long
 * as its disk hangs. That follower keeps its leader in raft, and so refuses its vote: writing a
 * term would block its loop. But it must not report that there is a leader. Loop thread. */
#ifndef HOLDFAST_CONSENSUS_LIBRAFT_FORGET_LEADER_H
#define HOLDFAST_CONSENSUS_LIBRAFT_FORGET_LEADER_H

#include <raft.h>
#include <stdint.h>

struct forget_leader {
    uint64_t heard_ms; /* When the leader's last message came. */
};

/* Record the time if `message` is from a Raft leader. Call this before libraft gets it. */
void forget_leader_on_message(struct forget_leader *s, const struct raft_message *message,
                              uint64_t now_ms);
/* Make libraft forget a leader that has been silent for an election timeout. Call this at the end
 * of every loop iteration. `waits`: this node defers to a node with a longer log. */
void forget_leader_if_silent(const struct forget_leader *s, struct raft *raft, bool waits,
                             uint64_t now_ms);
/* Return whether this follower has not heard its leader for the longest election timeout. */
bool leader_contact_is_overdue(const struct forget_leader *s, const struct raft *raft,
                               uint64_t now_ms);
/* Clear the leader if it is the sender of `request`, a RequestVote of a later term. Call it before
 * raft is given the request. Returns whether it has cleared the leader. */
bool forget_leader_if_candidate(struct raft *raft, const struct raft_message *request);

#endif
