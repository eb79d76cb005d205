/* Requires: keeps a group off the nodes whose attributes do not meet its conditions.
 *
 * Placement excludes such nodes. A group that runs on one gets ConditionDelay, because nodes notice
 * a common fault at different times. Then it moves, or else stops and waits in the queue.
 *
 * Invariant: a group that has a place on such a node is leaving, or its timer `unmet` is set, or
 * the cluster is in maintenance. Each change of a group ends in requirements_update_timer(), and a
 * change of attributes touches the groups for which it changes the answer. */
#ifndef HOLDFAST_GROUPMGR_RULES_REQUIREMENTS_H
#define HOLDFAST_GROUPMGR_RULES_REQUIREMENTS_H

#include "groupmgr/state/record.h"

/* Call requirements_capture() before attributes of `n` change. Afterwards pass its result to the
 * function below, which frees it. */
bool *requirements_capture(const struct cluster *c, const struct node_record *n);
void requirements_apply_changes(struct cluster *c, struct node_record *n, bool *was_met);

/* Set or clear the timer of a group that has been settled. */
void requirements_update_timer(struct cluster *c, struct group_record *g);
void requirements_due(struct cluster *c, struct group_record *g);
/* If the finished operation of `g` has stopped it for Requires, end that operation, queue a start
 * and return true. */
bool requirements_finish_stop(struct cluster *c, struct group_record *g);
/* If the owner has only just come up and may still get its attributes, delay the start of `g` and
 * return true. Otherwise all groups would go to the node that reports first after a cold start. */
bool requirements_await_owner(struct cluster *c, struct group_record *g);
/* Return whether Requires is what excludes some node. */
bool requirements_exclude_a_node(const struct cluster *c, const struct group_record *g);

/* Get what is wrong with the indexes or with the invariant above; NULL: nothing. */
const char *requirements_fault(const struct cluster *c);

#endif
