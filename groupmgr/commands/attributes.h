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

#endif
