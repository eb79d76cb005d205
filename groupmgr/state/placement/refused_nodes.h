/* Nodes on which a resource cannot come online, as its handler says. Most resources have no such
 * refusals, so the resources with refusals are kept on a separate list.
 *
 * Below EARLY_RETRY_LEVEL a refusal excludes the node. From that level on:
 * - A refusal only puts the node last. So it never excludes the last node that could run the group.
 * - The exception is a failover after a failure, which does not go straight back to a node that is
 *   known to fail (tried_nodes.h). The retries go there later.
 * - A move to a refused node returns to its source if the group fails to start there.
 * - Refusals expire when the group has been in its desired state for ten minutes. */
#ifndef HOLDFAST_GROUPMGR_STATE_REFUSED_NODES_H
#define HOLDFAST_GROUPMGR_STATE_REFUSED_NODES_H

#include "groupmgr/state/record.h"

/* Note that the handler of `r` cannot bring it online on `node`. */
void refusal_add(struct cluster *c, struct resource_record *r, uint32_t node);
/* Allow `r` on each node again, because something about it has changed. */
void refusals_clear(struct cluster *c, struct resource_record *r);
/* Forget the refusals on `n`, which comes up again or is evicted. Visits only
 * resources with refusals. */
void refusals_forget(struct cluster *c, const struct node_record *n);
/* refusing_list_add() puts `r` on the list of resources with refusals. refusing_list_remove() takes
 * `r` off that list when it has no refusals left. */
void refusing_list_add(struct cluster *c, struct resource_record *r);
void refusing_list_remove(struct cluster *c, struct resource_record *r);
/* Forget that `r` has refused `node`, if it has. */
void refusal_remove(struct cluster *c, struct resource_record *r, uint32_t node);
/* Remove a refusal whose reason is gone, and undo its effects on the group. */
void refusal_lift(struct cluster *c, struct resource_record *r, uint32_t node);
/* Get the position of the first resource of `g` that has refused `node`; else resource_count. */
unsigned group_first_refusing(const struct group *g, uint32_t node);
/* Plan or cancel the expiry of the refusals of `g`, which has just been settled. */
void refusals_update_expiry(struct cluster *c, struct group_record *g);
void refusals_expire(struct cluster *c, struct group_record *g);

#endif
