/* Lets promotions follow the agent's scores (scores.h), and handles copies that are found promoted.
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

/* Run the elections that are due, or else advance the steps by one phase. Call this when the other
 * rules have nothing left to do. Returns true if they must run again. */
bool elections_run(struct cluster *c);
/* Note that the attribute `name` of a node has changed; NULL: any. */
void elections_note_attribute(struct cluster *c, const char *name);
/* Move the group of `p`, whose promote has failed or not begun, if the agent has meanwhile given
 * another node a higher score. That is not counted as a failover. Returns whether it moves. */
bool election_move_to_higher_score(struct cluster *c, struct resource_record *p);
/* Move `g`, which lacks its score, to a node that has one. Returns false if there is none. */
bool election_move_from_unscored(struct cluster *c, struct group_record *g);
/* Return whether a start of `g`, which does not run, should go to a node with a higher score. */
bool election_prefers_another(struct cluster *c, const struct group_record *g);
/* Return whether a node other than the owner could take `g` with a higher score than `n` has. `ret`
 * then gets the decision for it. */
bool election_finds_better(struct cluster *c, const struct group_record *g,
                           const struct node_record *n, struct decision *ret);
/* Return whether the running move of `g` must go to a node that now has a higher score than its
 * target; never to its source, or past a target that a client has named. `ret` then gets the
 * decision, and a failback is given up. */
bool election_redirects_move(struct cluster *c, struct group_record *g, struct decision *ret);
/* Return whether scores keep `g` from a node that is otherwise eligible. */
bool scores_exclude_a_node(const struct cluster *c, const struct group_record *g);
/* Handle REPORT_FOUND_PROMOTED or REPORT_STOPPED_BY_DEMOTE. */
void election_report(struct cluster *c, struct resource_record *copy, enum report_event event);

#endif
