/* GivesWay: separates groups of one anti-affinity class that have come to share a node.
 *
 * The moves terminate. Each goes to a node with fewer rivals, and no rival follows it. A move that
 * fails returns, and its target is not tried again while the failure is remembered. */
#ifndef HOLDFAST_GROUPMGR_RULES_GIVE_WAY_H
#define HOLDFAST_GROUPMGR_RULES_GIVE_WAY_H

#include "groupmgr/state/record.h"

/* Begin the moves that are due, up to ParallelMoves. Runs after each queue_wake(). */
void give_way_run(struct cluster *c);
/* Return whether `g` would give way again after a move to `n`. */
bool would_give_way_on(const struct group_record *g, const struct node_record *n);

#endif
