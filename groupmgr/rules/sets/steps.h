/* Takes the copies of a resource through their steps (groupmgr/state/resources/promotion.h), and
 * keeps the lists.
 *
 * Other rules start and stop copies and promotions without regard to steps. This one only decides
 * when the node may act on a pending resource, so no guarantee of leases or budgets depends on it.
 *
 * A *plan* is a run of steps that share the lists of roles. It finishes with a promote, or when
 * nothing more is foreseen.
 *
 * Invariant: at `pre promote`, `active` plus `start` minus `stop` are the copies that have started,
 * except those of promote_skips_instance(). PostgreSQL's agent waits for a vote from each of them.
 *
 * There is no deadlock. A step waits only for work that a node may do now, and a node that is down
 * has none. Between steps, a stop waits only for a planned demote, which waits only for dependents
 * of the promotion. The copies are its providers.
 *
 * Agents with notifications expect Pacemaker's order, so their stops wait for every planned demote.
 * Other copies wait only for a requested one, and only while nothing holds it up. So their wait
 * delays no recovery, and lasts no longer than the timeouts of that demote and of its dependents.
 */
#ifndef HOLDFAST_GROUPMGR_RULES_STEPS_H
#define HOLDFAST_GROUPMGR_RULES_STEPS_H

#include "groupmgr/state/resources/role.h"

/* Advance the clone actions and notifications of `original`. Call this after all other rules. */
void clone_actions_advance(const struct resource *original);
void handle_notification_report(const struct resource *copy, const struct report *report);
/* Reset the roles and notification state of the clone instances of `original` from their states.
 * Call this when `original` has got or lost its Promotion resource. */
void clone_actions_reset(const struct resource *original);
const char *verify_clone_roles_and_actions(const struct cluster *c, enum check_scope scope);

#endif
