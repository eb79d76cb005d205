/* Keeps the lists of cluster_resources_of_type() (groupmgr/state/indexes.h). Private to groupmgr.
 *
 * Invariant: each resource outside a set is in the list of its type, and each list is sorted by
 * group id and resource id. The type and the ids never change, so a resource has to be added only
 * when it is created, and again when it goes to another group. The order follows from the state
 * alone, so a restored replica has the same lists as one that has applied the commands. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_TYPE_INDEX_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_TYPE_INDEX_H

#include "groupmgr/state/indexes.h"

/* Call type_index_remove() before the group of `r` changes, and type_index_add() afterwards. */
void type_index_add(struct cluster *c, const struct resource *r);
void type_index_remove(struct cluster *c, const struct resource *r);
/* Get the resources of the same type that follow `r` in their list. */
struct resource_span type_index_after(const struct cluster *c, const struct resource *r);
void type_index_release(struct cluster *c);
/* Return the condition of the invariant that does not hold, or NULL. */
const char *verify_type_index(const struct cluster *c);

#endif
