/* Nodes on which a resource cannot come online, as its handler says. Most resources have no such
 * refusals, so the resources with refusals are kept on a separate list. */
#ifndef HOLDFAST_GROUPMGR_STATE_REFUSED_NODES_H
#define HOLDFAST_GROUPMGR_STATE_REFUSED_NODES_H

#include "groupmgr/state/record.h"

/* Note that the handler of `r` cannot bring it online on `node`. */
void refusal_add(struct cluster *c, struct resource_record *r, uint32_t node);
/* Allow `r` on each node again, because something about it has changed. */
void refusals_clear(struct cluster *c, struct resource_record *r);
/* Forget the refusals on `n`, which comes up anew or is evicted. Visits only
 * resources with refusals. */
void refusals_forget(struct cluster *c, const struct node_record *n);
/* refusing_add() puts `r` on the list of resources with refusals. refusing_remove() takes `r` off
 * that list when it has no refusals left. */
void refusing_add(struct cluster *c, struct resource_record *r);
void refusing_remove(struct cluster *c, struct resource_record *r);
/* Forget that `r` has refused `node`, if it has. */
void refusal_remove(struct cluster *c, struct resource_record *r, uint32_t node);

#endif
