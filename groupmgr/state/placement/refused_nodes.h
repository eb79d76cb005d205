/* Nodes on which a resource cannot come online, as its handler says. Most resources have no such
 * refusals, so the resources with refusals are kept on a separate list.
 *
 * - A refusal only puts the node last. So it never excludes the last node that could run the group.
 * - The exception is a failover after a failure, which does not go straight back to a node that is
 *   known to fail (tried_nodes.h). The retries go there later.
 * - A move to a refused node returns to its source if the group fails to start there.
 * - Refusals expire when the group has been in its desired state for ten minutes.
 *
 * A node also reports its *fitness* for a resource, before any start is tried there. That report
 * holds until the node changes it or begins a new incarnation. A check can be wrong, so an unfit
 * node is only put last. A node that lacks the storage is excluded while the group's owner is up
 * and stays; otherwise the check of the start decides. */
#ifndef HOLDFAST_GROUPMGR_STATE_REFUSED_NODES_H
#define HOLDFAST_GROUPMGR_STATE_REFUSED_NODES_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

void refusal_add(struct cluster *c, struct resource_record *r, uint32_t node);
/* Allow resource `r` again on all nodes that could not start it, because `r` has changed. */
void refusals_clear(struct cluster *c, struct resource_record *r);
/* Forget which resources could not start on node `n`, when `n` comes back or is evicted. */
void refusals_forget(struct cluster *c, const struct node_record *n);
/* Add `r` to the list of resources that cannot come online on some node, or remove `r` when no such
 * node is left. */
void refusing_list_add(struct cluster *c, struct resource_record *r);
void refusing_list_remove(struct cluster *c, struct resource_record *r);
void refusal_remove(struct cluster *c, struct resource_record *r, uint32_t node);
/* Allow `r` on `node` again, as it can start there now. Its group gets another try on that node. */
void refusal_lift(struct cluster *c, struct resource_record *r, uint32_t node);
/* Get the position of the first resource of `g` that cannot start on `node`; or resource_count. */
unsigned first_resource_refused_on(const struct group *g, uint32_t node);
/* After a change of `g`, set or cancel the timer that forgets where its resources cannot start. */
void refusals_update_expiry(struct cluster *c, struct group_record *g);
void refusals_expire(struct cluster *c, struct group_record *g);

/* From the best to the worst. */
enum fitness : uint32_t { FITNESS_FIT, FITNESS_DEFECT, FITNESS_LACKS_STORAGE, FITNESS_COUNT };

void fitness_set(struct cluster *c, struct resource_record *r, const struct node *n,
                 enum fitness fitness);
enum fitness resource_fitness_on(const struct resource *r, const struct node *n);
/* Get the worst fitness of `n` for the resources that `g` would start there. */
enum fitness group_fitness_on(const struct group *g, const struct node *n);
void fitness_write(const struct resource_record *r, struct field_writer *w);
void fitness_read(struct field_reader *reader, struct resource_record *r);

#endif
