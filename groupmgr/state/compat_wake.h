/* COMPAT(level 6): below RULE_INPUTS_LEVEL, a rule runs only if the code that changes its inputs
 * wakes it. Those levels keep their calls, with all their omissions, since every replica must wake
 * the same rules.
 *
 * The name of each such function begins with compat_wake_. At the present level it does nothing, so
 * a reader of a rule can skip the call, and the condition that guards it. Add no such call: give
 * the rule its inputs in rule_table.c. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_COMPAT_WAKE_H
#define HOLDFAST_GROUPMGR_STATE_COMPAT_WAKE_H

#include "groupmgr/state/record.h"

/* Return whether the cluster's level needs these calls. */
bool rules_are_woken_by_hand(const struct cluster *c);

/* Wake the queued operations, and the moves for GivesWay. */
void compat_wake_queue(struct cluster *c);
/* Wake the queue and all else that waits for a place: groups whose owner cannot host them, Failed
 * groups, drains and tracked checks. */
void compat_wake_placement(struct cluster *c);
/* Call compat_wake_placement() if `g`, whose demands have changed, waits for a place. */
void compat_wake_if_waiting(struct cluster *c, const struct group_record *g);
/* Wake the drain of `n`, and the failbacks to it. */
void compat_wake_drain(struct node_record *n);
/* Wake the rules for group dependencies, lost nodes, dead ports and tracked checks. */
void compat_wake_review(struct cluster *c);
/* Wake the election and the clone actions of the cloned resource `original`. */
void compat_wake_roles(const struct resource *original);
/* Undo these calls, because the rules were cut off or the level has been raised. */
void compat_wakes_forget(struct cluster *c);

#endif
