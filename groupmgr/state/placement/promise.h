/* Capacity that preemption has promised to a group. When many groups lack capacity at once, each
 * must get victims of its own; otherwise all would count on the capacity of the first victim.
 *
 * A promise reserves nothing: it counts only in the choice of further victims. It expires when the
 * group gets a place, and at the latest with the command, so snapshots need not store it. Private
 * to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_PROMISE_H
#define HOLDFAST_GROUPMGR_STATE_PROMISE_H

#include "groupmgr/state/record.h"

/* Promise `g` the capacity that preemption frees on node `n`. `g` must have no promise yet. */
void capacity_promise_add(struct cluster *c, struct group_record *g, struct node_record *n);
void capacity_promise_remove(struct cluster *c, struct group_record *g);
void capacity_promises_clear(struct cluster *c);
/* Return whether capacity on `n` is promised to a group that shares an anti-affinity class with
 * `g`. */
bool node_is_promised_to_anti_affine(const struct cluster *c, const struct group_record *g,
                                     const struct node_record *n);

#endif
