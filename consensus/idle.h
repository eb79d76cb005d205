/* Lets an idle cluster stop appending to the Raft log (node/lease/idle_log.h). Loop thread. */
#ifndef HOLDFAST_CONSENSUS_IDLE_H
#define HOLDFAST_CONSENSUS_IDLE_H

#include "consensus/consensus.h"

/* Have `hook` called before each proposal and barrier. What it proposes itself comes first. */
void consensus_before_proposals(struct consensus *c, void (*hook)(void *data), void *data);
/* Get when heartbeats last showed that the cluster has a leader and this node has committed the
 * whole log, by clock_boot_ms(); 0: never. */
uint64_t consensus_idle_ms(const struct consensus *c);
/* Return whether this node waits for an entry: raft takes a snapshot only when it applies one. */
bool consensus_needs_entry(const struct consensus *c);

#endif
