/* Takes the copies of a resource through their steps (groupmgr/promotion.h), and keeps the lists.
 *
 * Other rules start and stop copies and promotions without regard to steps. This one only decides
 * when the node may act on a pending resource, so no guarantee of leases or budgets depends on it.
 *
 * A *plan* is a run of steps that share the lists of roles. It finishes with a promote, or when
 * nothing more is foreseen.
 *
 * Invariant: at `pre promote`, `active` plus `start` minus `stop` are the copies that have started.
 * PostgreSQL's agent waits for a vote from each of them.
 *
 * There is no deadlock. A step waits only for work that a node may do now, and a node that is down
 * has none. Between steps, a stop waits only for a planned demote, which waits only for dependents
 * of the promotion. The copies are its providers. */
#ifndef HOLDFAST_GROUPMGR_RULES_STEPS_H
#define HOLDFAST_GROUPMGR_RULES_STEPS_H

#include "groupmgr/state/resources/role.h"

/* Go on with the steps of `original`, once all other rules have nothing left to do. */
void steps_advance(const struct resource *original);
/* Handle REPORT_LISTENS or REPORT_NOTIFIED. */
void steps_report(const struct resource *copy, const struct report *report);
/* Forget all steps and roles, and derive them from the states of the copies. Call this when
 * `original` has got or lost its promotion. */
void steps_reset(const struct resource *original);
/* Between commands: returns what is wrong with roles and steps, or NULL. */
const char *steps_fault(const struct cluster *c);

#endif
