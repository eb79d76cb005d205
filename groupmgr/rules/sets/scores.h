/* Questions about where a group with promotions may run; nothing here changes the state. election.h
 * and dependents.h act on the answers. For any other group they exclude nothing.
 *
 * Invariant: a promotion starts only on a node that has a score, and stays held only while it has
 * one. Placement excludes other nodes, and dependencies_allow_start() checks again at the start
 * itself. The exception is a copy that was found promoted: taking it over promotes nothing. */
#ifndef HOLDFAST_GROUPMGR_RULES_SCORES_H
#define HOLDFAST_GROUPMGR_RULES_SCORES_H

#include "groupmgr/state/placement/decision.h"
#include "groupmgr/state/resources/role.h"

bool group_has_promotion(const struct group_record *g);

/* Collect what restricts where the Promotion resources of `g` may run, once for all nodes. */
struct electorate gather_promotion_limits(const struct group_record *g, const struct question *q);
/* Get why the Promotion resources of `g` cannot run on node `n`; PLACEMENT_CHOSEN if they can. */
enum placement_rule score_exclusion_rule(const struct group_record *g, const struct node_record *n,
                                         const struct electorate *e);
bool rule_is_about_scores(enum placement_rule rule);
/* Get the lowest promotion score of node `n` for the Promotion resources of `g`; 0: none. */
uint32_t group_promotion_score(const struct group_record *g, const struct node_record *n);

/* Return whether a Promotion of `g` runs or is to start on a node that may not be primary. */
bool group_lacks_promotion_score(const struct group_record *g);
/* Get the rule that keeps the promotion `p` from starting on its owner, or PLACEMENT_CHOSEN. */
enum placement_rule rule_blocking_promotion(const struct resource *p);

/* Get the spare member of `set` that has the last primary of one of its resources; NULL: none. */
struct group_record *spare_with_last_primary(const struct group *set);
/* Return whether a promotion waits for that member, because the running copies may lack writes. */
bool promotion_awaits_spare(const struct group_record *spare);

/* Return whether the clone instance `copy` is starting only to retry a failed start. */
bool instance_retries_failed_start(const struct resource *copy);
/* Return whether `g` may take over a clone instance on its owner that is already a primary: the
 * instance was found promoted, or its running start may find it promoted. */
bool group_takes_over_running_primary(const struct group_record *g);
/* Return whether the clone instance `copy` could stay primary if it were found promoted now. */
bool promotion_could_take_over_instance(const struct resource *copy);

#endif
