/* Carries the attributes outdated-RESOURCE (groupmgr/promotion.h) across an eviction.
 *
 * Invariant: a machine with stale data cannot become promotable by leaving and joining again. It
 * may return under any name, so the cluster keeps the attributes of an evicted node, and every new
 * node gets them. A replaced node keeps its own. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_OUTDATED_H
#define HOLDFAST_GROUPMGR_COMMANDS_OUTDATED_H

#include "groupmgr/state/record.h"

/* Copy the attributes of `n`, which is about to be evicted, to the cluster. Returns 0, or refuses
 * without a change if they do not fit. */
uint32_t outdated_save_to_cluster(struct cluster *c, struct node_record *n, struct reply *reply);
/* Copy the cluster's attributes to `n`, which is new. */
void outdated_copy_to_new_node(struct cluster *c, struct node_record *n);

#endif
