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

/* Get what placement needs to know of all copies, once for all nodes. */
struct electorate electorate_gather(const struct group_record *g, const struct question *q);
/* Get the rule by which the promotions of `g` exclude `n`; PLACEMENT_CHOSEN: they do not. */
enum placement_rule score_exclusion(const struct group_record *g, const struct node_record *n,
                                    const struct electorate *e);
/* Return whether score_exclusion() can give `rule`. */
bool rule_is_about_scores(enum placement_rule rule);
/* Get the lowest score of `n` for the promotions of `g`; 0 if there is none. */
uint32_t group_score(const struct group_record *g, const struct node_record *n);

/* Return whether a promotion of `g` is Online or is to start, although the owner is excluded. */
bool group_lacks_score(const struct group_record *g);
/* Get the rule that keeps the promotion `p` from starting on its owner, or PLACEMENT_CHOSEN. */
enum placement_rule promotion_exclusion(const struct resource *p);

/* Return whether `copy` starts again only because its last start has failed. */
bool copy_repeats_start(const struct resource *copy);
/* Return whether a copy on the owner of `g` was found promoted, or may yet be. */
bool group_adopts_promoted_copy(const struct group_record *g);
/* Return whether the promotion would take `copy` over if that were found promoted now. */
bool copy_could_be_taken_over(const struct resource *copy);

#endif
