/* Makes the raft configuration follow the replicated state.
 *
 * The state says what is wanted: which nodes are members, and which were evicted. The leader
 * compares this with the configuration, and carries out one change after another, as voters.h
 * decides. No request is remembered here, so a new leader goes on where the last one was, and no
 * request is refused because another one is under way.
 *
 * Invariant: a change of the voters begins only when a majority of the new voters, and the one that
 * is promoted, have written an entry that was appended after the change was chosen (a *roll call*).
 * Raft uses a configuration as soon as it is in the log, and cannot take it back without its
 * majority. A voter that has died counts as up for an election time-out, but writes no such entry:
 * the change waits until voters.h chooses another one. A death after the answer is not covered.
 *
 * Every node also checks whether it still is a member. Raft does not tell a node that it was
 * evicted, so a node that knows no leader, or has seen its own eviction, asks the others
 * (peers_probe()). Loop thread. */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_MEMBERS_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_MEMBERS_H

#include <stdint.h>
#include <uv.h>

struct relay;
struct config;
struct consensus;
struct members;
struct peers;
struct replica;

struct members *members_open(uv_loop_t *loop, const struct config *config, struct replica *replica,
                             struct relay *relay);
void members_start(struct members *m, struct consensus *consensus, struct peers *peers);
/* The server `id` has answered this leader: its disk has the log up to entry `index`. */
void members_on_follow(struct members *m, uint32_t id, uint64_t index);
/* Return whether another node is about to get the vote of a voter that is stopping or being
 * fenced. */
bool members_moves_vote(const struct members *m);
/* For a leader: return whether it and the voters that answer it and write are a majority. */
bool members_hear_majority(const struct members *m);
/* Return whether a node other than `except` could take over the lead. That node may have to be made
 * a voter first. */
bool members_has_heir(const struct members *m, uint32_t except);
/* Return whether the other voters are a majority without this node. Count only voters that are up
 * according to the state and write their log. A node that has reported its end is not counted,
 * though it may still vote. Neither is a node that is stopping, unless this copy has applied this
 * node's own end: the other node's end may lie before that in the log. */
bool members_can_spare(const struct members *m);
/* For a leader: return whether the voter `id` answers, and the majority would be lost without it.
 * Count only voters that have answered since `since_ms` (boot time) and are not being switched
 * off. A disk witness is lost with its host, unless another node can take the disk. */
bool members_cannot_lose(const struct members *m, uint32_t id, uint64_t since_ms);
/* Set the reports that tell which nodes can take a witness disk. Borrowed. */
struct self_report;
void members_set_reports(struct members *m, const struct self_report *reports);
/* Set what this node knows about the tiebreaker. Borrowed. */
struct seat;
void members_set_seat(struct members *m, const struct seat *seat);
void members_close(struct members *m);
void members_free(struct members *m); /* Once the loop has run. */

#endif
