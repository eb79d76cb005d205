/* Chooses the clone instances (copies) to promote by the agent's scores (scores.h), and handles
 * those that are found already promoted.
 *
 * Invariant: no more copies are promoted than the promotion has instances. A copy is promoted only
 * while its promotion runs there, and leases and budgets see to the rest. The exception is a copy
 * that was promoted before its start. The start demotes it, unless the promotion is desired online
 * on that node and has an instance to spare. In that case no promote begins until the start has
 * finished. From then on the copy counts as an instance, until the promotion has taken it over or
 * it has stopped. A copy whose node is lost during such a start counts as found promoted. */
#ifndef HOLDFAST_GROUPMGR_RULES_ELECTION_H
#define HOLDFAST_GROUPMGR_RULES_ELECTION_H

#include "groupmgr/rules/sets/scores.h"

/* Run the due elections of primaries, or else advance the clone instances' actions by one phase.
 * Call this when the other rules have nothing left to do. Returns true if those rules must run
 * again. */
bool elections_run(struct cluster *c);
/* If the attribute `name` is a promotion score, flag its change in the promotes in progress. */
void election_on_attribute_change(struct cluster *c, const char *name);
/* Move the group of `p`, whose promote has failed or not begun, if the agent has meanwhile given
 * another node a higher score. That is not counted as a failover. Returns whether it moves. */
bool election_move_to_higher_score(struct cluster *c, struct resource_record *p);
/* Move `g`, whose owner has no promotion score, to a node with a score. False if there is none. */
bool fail_over_to_promotable_node(struct cluster *c, struct group_record *g);
/* Return whether the stopped group `g` should start on a node with a higher promotion score. */
bool another_node_has_higher_score(struct cluster *c, const struct group_record *g);
/* Return whether a node other than the owner could take `g` with a higher promotion score than `n`
 * has. `ret` then gets the placement decision for that node. */
bool find_node_with_higher_score(struct cluster *c, const struct group_record *g,
                                 const struct node_record *n, struct decision *ret);
/* Return whether the running move of `g` must go to a node with a higher promotion score than its
 * target. The source node is excluded, and a target that a client has named stays. If so, `ret`
 * gets the decision, and a failback is cancelled. */
bool election_redirects_move(struct cluster *c, struct group_record *g, struct decision *ret);
bool scores_exclude_a_node(const struct cluster *c, const struct group_record *g);
void on_promotion_report(struct cluster *c, struct resource_record *copy, enum report_event event);

#endif
