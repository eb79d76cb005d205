/* Starts and stops groups according to their dependencies on other groups.
 *
 * Other rules plan starts and stops without regard to dependencies. When a group is settled:
 * - if it runs and has lost a provider, all its resources are planned to stop and start again;
 * - if it is to start and lacks a provider, it goes to a ready copy, or else into the queue;
 * - its planned stops and restarts are held while dependents stop (providers.h).
 *
 * Invariants: no resource starts without the providers of its group, and every running resource of
 * a group that has lost one is planned to stop.
 *
 * There is no deadlock. A running operation waits only for stops of dependents, which are planned,
 * and which in turn wait only for their own dependents, in a graph without cycles. A wait for a
 * provider happens in the queue, where a group holds no capacity and counts as no move of a drain.
 *
 * A group that has changed announces that, and its neighbours are reviewed. Whatever else matters
 * (nodes, timers, configuration) sets `review_due`, and then all linked groups are reviewed. */
#ifndef HOLDFAST_GROUPMGR_RULES_DEPENDENTS_H
#define HOLDFAST_GROUPMGR_RULES_DEPENDENTS_H

#include "groupmgr/rules/providers.h"

/* Apply these rules to `g`, which is being settled. Returns true if its plans have changed. */
bool dependencies_reconcile(struct cluster *c, struct group_record *g);
/* Wake all rules that may have found no node for `g`. */
void dependent_recheck(struct cluster *c, struct group_record *g);
/* If `review_due` is set, touch the linked groups that have something to do. */
void dependencies_recheck_all(struct cluster *c);
/* Return whether the queued start of `g` may happen on its owner although that is paused. A pause
 * without a drain keeps what runs on the node, also across a restart of a provider. */
bool group_returns_in_place(const struct cluster *c, const struct group_record *g);
/* Between commands: returns the invariant that does not hold, or NULL. */
const char *dependencies_fault(const struct group_record *g);
/* Likewise. The next review repairs this fault, so it is no reason to refuse a snapshot. */
const char *announcements_fault(const struct cluster *c);

#endif
