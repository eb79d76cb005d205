/* Removes a node from the cluster. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_EVICT_H
#define HOLDFAST_GROUPMGR_COMMANDS_EVICT_H

#include "groupmgr/state/record.h"

/* Mark `n`, which is about to be removed, as down: nothing is placed on it from now on. */
void node_retire(struct cluster *c, struct node_record *n, enum cause cause);
/* Remove `n` from the members and free it. Call node_retire() first. No group of `n` may still be
 * waiting for fencing. The groups go to `last`, which is down. If `last` is NULL, they go to other
 * nodes, as after the death of `n`; if no node can host a group, the group goes to a node that is
 * at least a possible owner. */
void remove_node_from_cluster(struct cluster *c, struct node_record *n, struct node_record *last,
                              enum cause cause);
/* After nodes were removed, end any quarantine or cold start wait that is no longer needed. */
void members_on_removal(struct cluster *c);

#endif
