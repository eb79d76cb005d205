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
 * A group that has changed announces that, and its neighbours are checked at once. After a change
 * of the nodes or of the cluster, all linked groups are checked. */
#ifndef HOLDFAST_GROUPMGR_RULES_DEPENDENTS_H
#define HOLDFAST_GROUPMGR_RULES_DEPENDENTS_H

#include "groupmgr/rules/providers.h"

/* Plan the starts and stops that the group dependencies of `g` require. True if plans changed. */
bool dependencies_reconcile(struct cluster *c, struct group_record *g);
/* Retry the start, failback or drain of `g` after one of its provider groups has changed. */
void dependent_recheck(struct cluster *c, struct group_record *g);
/* Schedule each group with group dependencies that has work to do. */
void dependencies_recheck_all(struct cluster *c);
/* Return whether the queued start of `g` may run on its paused owner. A pause without a drain keeps
 * the node's groups running there, even across a restart of a provider group. */
bool group_may_restart_on_paused_owner(const struct cluster *c, const struct group_record *g);
/* Between commands, check the invariants of group dependencies: a violation, or NULL. */
const char *verify_group_dependencies(const struct group_record *g, enum check_scope scope);
/* Check that the state which each group last announced to its dependents and providers is current.
 * A stale one corrects itself, so snapshots need not pass this check. */
const char *verify_announced_group_states(const struct cluster *c);

#endif
