/* Finds the resources of one type, and the groups of one node, without a walk through all groups.
 * Code that runs for each change, or on a timer, must use these lists. Pure.
 *
 * The lists are derived from the objects, so no snapshot or digest contains them. They are borrowed
 * until the next command. */
#ifndef HOLDFAST_GROUPMGR_STATE_INDEXES_H
#define HOLDFAST_GROUPMGR_STATE_INDEXES_H

#include "groupmgr/state/objects.h"

struct cluster;

struct resource_span {
    const struct resource *const *items;
    unsigned count;
};

/* Get the resources of `type`, which is compared with case. They are sorted by the id of their
 * group, and then by their own id. That is the order in which a walk with cluster_next_group()
 * meets them, and is equal on all replicas. Like that walk, the list has the copies in the members
 * of a set, and not the set's own resources. */
struct resource_span cluster_resources_of_type(const struct cluster *c, const char *type);

/* Get the group at `position` among those that `n` owns; NULL is the end. The order differs between
 * replicas, so no result may depend on it. `n` may be NULL, and then owns nothing. */
const struct group *node_group_at(const struct node *n, unsigned position);

/* Get the first member of any set, or NULL. The members are the end of the walk with
 * cluster_next_group(). */
const struct group *cluster_first_member(const struct cluster *c);

#endif
