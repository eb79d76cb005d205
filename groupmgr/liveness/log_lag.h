/* Nodes whose log is behind: committed entries do not reach their disk, mostly because it is full
 * or too slow.
 *
 *     CURRENT <-> BEHIND <-> REFUSED        all -> CURRENT: the node goes down, or comes up
 *
 * Such a node keeps its lease: the leader reports which of its renewals were accepted
 * (node/quorum/lease/pulse.h), so its resources keep running. But the node does not learn what it
 * must start or stop, so it is given nothing new to do. If it already has something to do, the
 * cluster does not wait for it: its renewals are refused, its lease runs out, it is declared down,
 * and its groups go on elsewhere.
 *
 * Invariant: every accepted operation finishes. An operation that is under way on a node waits for
 * reports of that node, or for a timer. A node that receives entries acts and reports. A node that
 * receives no entries reports this within one lease period. If it has something to do, it is
 * declared down one lease period later. */
#ifndef HOLDFAST_GROUPMGR_LIVENESS_LOG_LAG_H
#define HOLDFAST_GROUPMGR_LIVENESS_LOG_LAG_H

#include "groupmgr/state/record.h"

/* Record the Raft log lag that the up node `n` reports with a lease renewal (enum renewal_flags),
 * and act on it. True if the node's lease may be renewed. */
bool log_lag_update(struct cluster *c, struct node_record *n, uint32_t flags);

#endif
