/* Moves a running group to a node on which its tracked check passes
 * (groupmgr/state/placement/tracked_check.h).
 *
 * With TrackRequired, the check is one more condition of requirements.h. This rule is for the other
 * groups, which stay where they are unless another node is better.
 *
 * Invariant: the group leaves only an owner whose check fails, and only for a node whose check
 * passes; and placement takes a group that runs where its check passes to no node where it does
 * not. A failover may, but then the group does not return before a result has changed. So each
 * further move needs a changed result, which the nodes damp. The move counts as no failover:
 * nothing of the group has failed. */
#ifndef HOLDFAST_GROUPMGR_RULES_TRACKING_H
#define HOLDFAST_GROUPMGR_RULES_TRACKING_H

#include "groupmgr/state/record.h"

/* Set or cancel the timer that moves `g` to a better node. Call this after each change of `g`. */
void tracking_update_timer(struct cluster *c, struct group_record *g);
/* Do that for all groups, since a node may have become able to take one. */
void tracking_update_all(struct cluster *c);
void on_tracking_timer(struct cluster *c, struct group_record *g);
/* Plan or drop the failback of `g`, after a result has changed or the check was removed. */
void tracking_plan_failback(struct cluster *c, struct group_record *g);
/* Call this after the attribute `name` of a node has changed. */
void tracking_on_attribute_change(struct cluster *c, const char *name);

#endif
