/* TerminateBudget: the time that a node gets to stop a resource after the node's lease has expired.
 * Some resources need more time to stop than the lease allows. So when the node is declared down,
 * their group waits for the budget before it goes elsewhere.
 *
 * The budget that counts is stored when a run of the resource begins, that is, with each start
 * (resource_move() in transition.c). The order to start the resource carries the same number. So if
 * the budget is changed while the resource runs, the change takes effect at the next start. It also
 * makes no difference which commands the dead node had applied. A resource has one run at a time:
 * the next one begins only after the owner has reported that nothing of the previous run is left.
 * So only resources that are Online or pending when the node is declared down may still run, and
 * the largest budget among these resources is enough.
 *
 * The wait is not counted in stamps, since they come from a node's wall clock, which may jump.
 * Instead, every node notes when it applied NODE_DOWN, by its own boot clock. Once the budget and
 * the possible drift between clocks have passed since then, the leader proposes NODE_ENDED.
 * NODE_DOWN is applied only after the lease has expired on the dead node's own clock
 * (node/quorum/lease/pulse.h), so by then the budget has expired there, too.
 *
 * Invariant: while `ending_ms` is set, placement.c excludes all nodes for the group
 * (group_change_owner() checks it again), and no resource of the group goes to another
 * group. */
#ifndef HOLDFAST_GROUPMGR_RULES_TERMINATE_BUDGET_H
#define HOLDFAST_GROUPMGR_RULES_TERMINATE_BUDGET_H

#include "groupmgr/state/record.h"

/* Make `g` wait if its owner may need longer than the lease to stop the group's resources. Call
 * this after the owner was declared down, and before group_mark_resources_lost(). */
void budget_wait_begin(struct cluster *c, struct group_record *g);
/* End the TerminateBudget waits of all groups of `n`, which is known to run nothing any more. */
void budget_waits_clear(struct cluster *c, struct node_record *n);
/* Handle a NODE_DOWN from a node `n` that is already down: `n` confirms that it runs nothing any
 * more. True if groups were waiting for this confirmation. */
bool budget_waits_confirm_stop(struct cluster *c, struct node_record *n, const struct command *cmd);
/* End the wait of the groups of `n` whose TerminateBudget is at most `ms`; false if there are none.
 * Handles the groups in order of priority, so that the events have the same order on all nodes. */
bool budget_waits_expire(struct cluster *c, struct node_record *n, uint32_t ms);

#endif
