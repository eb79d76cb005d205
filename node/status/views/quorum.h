/* Tells API answers whether the cluster has quorum, and whether it would keep it. For display only:
 * no cluster decision depends on these functions. Loop thread. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_QUORUM_H
#define HOLDFAST_NODE_STATUS_VIEWS_QUORUM_H

#include "node/status/views/views.h"

/* Return whether this node knows a Raft leader, and the Raft log is not stalled. */
bool quorum_is_present(const struct view *v);
/* Return whether a leader is known, but Raft log entries wait, and none was committed for longer
 * than any lease lasts. Nodes whose disks hang still answer their leader. */
bool quorum_is_stalled(const struct view *v);
/* Like quorum_is_present(), but whatever becomes of the leases. */
bool quorum_has_working_log(const struct view *v);
/* Return whether there is a leader, but leases have stalled: pulse_leases_are_stalled(). */
bool quorum_lacks_leases(const struct view *v);

/* Count all voters, and the voters that are up. A voter that the state does not know counts as not
 * up: it has never been up, or it was evicted and votes only until other nodes can. A tiebreaker
 * counts as up if either node could use it, or while its vote makes the majority. */
void quorum_count_voters(const struct view *v, unsigned *ret_all, unsigned *ret_up);
/* Return whether quorum survives the loss of the nodes in the bit mask `down`: a remaining voter
 * must reach a majority. The bits are in the order of cluster_next_node(). */
bool quorum_survives_loss(const struct view *v, uint64_t down);
/* Return whether quorum survives the loss of `down` only once another node has the witness disk. */
bool quorum_needs_witness_takeover(const struct view *v, uint64_t down);
/* Say what a pair's tiebreaker would do after the loss of `down`, or why it would not help; NULL:
 * it has no part in that. */
const char *quorum_forecast_tiebreaker(const struct view *v, uint64_t down, struct arena *a);
/* Return whether the outcome of that loss depends on a check of the tiebreaker that is to come. */
bool quorum_awaits_tiebreaker(const struct view *v, uint64_t down);
/* Return whether the survivor of that loss would keep its services, and wait for `fence confirm`.
 */
bool quorum_needs_confirmation(const struct view *v, uint64_t down);
void view_disk_witness(const struct view *v, struct sink *s);

#endif
