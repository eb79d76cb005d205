/* Writes of attributes.
 *
 * Invariant: a node that was declared down changes no attribute. An agent's write names the
 * incarnation of its node, and is refused unless that incarnation is up. The log orders the write
 * and the NODE_DOWN, so a delayed write cannot undo what the survivors have decided since.
 *
 * Invariant: a write that has succeeded is committed, since its answer is the command's reply. Each
 * later decision, such as a promotion, therefore sees it. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_ATTRIBUTES_H
#define HOLDFAST_GROUPMGR_COMMANDS_ATTRIBUTES_H

#include "groupmgr/state/record.h"

void attributes_on_node_properties_set(struct cluster *c, struct node_record *n,
                                       const struct property_list *properties);
/* Delete the promotion score of a copy of PostgreSQL that cannot be killed. Its driver is gone, and
 * the score would keep the promotion on a node that cannot start it. */
void attributes_on_stop_held_up(struct cluster *c, const struct resource *r);

#endif
