/* Lets an idle cluster stop appending to the Raft log (node/quorum/lease/idle_log.h). Loop
 * thread. */
#ifndef HOLDFAST_CONSENSUS_IDLE_H
#define HOLDFAST_CONSENSUS_IDLE_H

#include "consensus/consensus.h"

/* Call `hook` before each Raft proposal and barrier. The hook's own proposals are logged first. */
void consensus_set_pre_proposal_hook(struct consensus *c, void (*hook)(void *data), void *data);
/* Get when heartbeats last showed that the cluster has a leader and this node has committed the
 * whole log, by clock_boot_ms(); 0: never. */
uint64_t consensus_get_last_idle_time(const struct consensus *c);
/* As leader, send heartbeats only at the multiples of `period_ms` on the loop's clock, as far as
 * libraft/heartbeat_pace.h allows. The next entry or election ends that. */
void consensus_slow_heartbeats(struct consensus *c, unsigned period_ms);
/* Return whether a due snapshot waits for a new entry: libraft takes one only after applying. */
bool consensus_snapshot_awaits_entry(const struct consensus *c);

#endif
