/* Displacement: preempts the rivals of a group that enforced anti-affinity keeps off every node.
 * Rivals are groups with a common anti-affinity class. The limits on Priority, the stop and the
 * wait in the queue are those of preempt.h.
 *
 * Invariant: the group does not start beside a rival that is still stopping. The rival keeps its
 * place until it is Offline, and the start asks for a place like any other. */
#ifndef HOLDFAST_GROUPMGR_RULES_DISPLACE_H
#define HOLDFAST_GROUPMGR_RULES_DISPLACE_H

#include "groupmgr/state/placement/decision.h"

/* Get the priority that all displaced rivals of `g` must be below; 0: it displaces none. */
uint32_t displacement_priority_limit(const struct cluster *c, const struct group_record *g);
/* Get the node that displace_for() would choose. Changes nothing. */
struct node_record *displacement_node(const struct cluster *c, const struct group_record *g,
                                      const struct question *q);
/* Stop the rivals on one node, for a group that no node can take. Returns that node, or NULL if no
 * displacement would help now. */
struct node_record *displace_for(struct cluster *c, const struct group_record *g,
                                 const struct question *q);
/* Return whether the queued operation of `g` is a start that may displace groups. */
bool queued_start_displaces(const struct cluster *c, const struct group_record *g);
/* Return whether that start leaves its rivals alone for now, because it lacks capacity and a
 * preemption that is under way may free enough. */
bool displacement_is_deferred(const struct cluster *c, const struct group_record *g);
/* Return whether the queued operation of `g` must wait until all displaced groups on its owner have
 * stopped. Otherwise the first of them would start again, or their successor would leave. */
bool displacement_delays_start(const struct cluster *c, const struct group_record *g);
/* Call this when `g` has been settled: rivals may wait for it to finish its operation. */
void rivals_wake(struct cluster *c, const struct group_record *g);

/* Return whether a rule may stop `g` now, although it has not failed. */
bool group_may_be_stopped_by_rule(const struct cluster *c, const struct group_record *g,
                                  bool heed_locks);

#endif
