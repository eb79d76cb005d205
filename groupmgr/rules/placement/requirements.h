/* Requires: keeps a group off the nodes whose attributes do not meet its conditions.
 *
 * Placement excludes such nodes. A group that runs on one gets ConditionDelay, because nodes notice
 * a common fault at different times. Then it moves, or else stops and waits in the queue. A tracked
 * check with TrackRequired is such a condition, too, but has its own delay.
 *
 * A group gets no delay if its owner fails a condition because a copy there was promoted. That does
 * not pass by itself, and the group's clients would use the primary meanwhile.
 *
 * Invariant: a group that has a place on such a node is leaving, or its timer `unmet` is set, or
 * the cluster is in maintenance. Each change of a group ends in requirements_update_timer(), and a
 * change of attributes touches the groups for which it changes the answer. */
#ifndef HOLDFAST_GROUPMGR_RULES_REQUIREMENTS_H
#define HOLDFAST_GROUPMGR_RULES_REQUIREMENTS_H

#include "groupmgr/state/record.h"

/* Call save_requirement_results() before attributes of node `n` change. Afterwards pass its result
 * to requirements_apply_changes(), which frees it. */
bool *save_requirement_results(const struct cluster *c, const struct node_record *n);
void requirements_apply_changes(struct cluster *c, struct node_record *n, bool *was_met);

/* Set or clear the ConditionDelay timer of a group. Call this after each change of the group. */
void requirements_update_timer(struct cluster *c, struct group_record *g);
/* End the ConditionDelay of each group whose owner fails a condition because of a promotion. */
void requirements_follow_promotions(struct cluster *c);
void on_condition_delay_expired(struct cluster *c, struct group_record *g);
/* If the finished operation of `g` has stopped it for Requires, end that operation, queue a start
 * and return true. */
bool finish_unmet_requirement_stop(struct cluster *c, struct group_record *g);
/* If the owner has only just come up and may still get its attributes, delay the start of `g` and
 * return true. Otherwise all groups would go to the node that reports first after a cold start. */
bool delay_start_for_attributes(struct cluster *c, struct group_record *g);
bool requirements_exclude_a_node(const struct cluster *c, const struct group_record *g);

/* Check the group indexes and timers for Requires: returns the violated condition, or NULL. */
const char *verify_requirement_timers(const struct cluster *c, enum check_scope scope);

#endif
