/* Capacity: the quantities that nodes offer and groups need, by name. A node does not limit a
 * quantity that it does not name. */
#ifndef HOLDFAST_GROUPMGR_STATE_CAPACITY_H
#define HOLDFAST_GROUPMGR_STATE_CAPACITY_H

#include "groupmgr/state/record.h"

/* A group needs what `list` names, and `guests_mib` unless `list` names that quantity, too
 * (guest_memory.h). */
void needs_set(struct cluster *c, struct group_record *g, const struct strings *list,
               uint64_t guests_mib);
bool needs_equal(struct cluster *c, const struct group_record *g, const struct strings *list,
                 uint64_t guests_mib);
uint64_t capacity_needed_by(const struct group_record *g, const struct quantity *quantity);
void node_set_capacities(struct cluster *c, struct node_record *n, const struct strings *list);
/* Free the capacities of node `n`, but not the shared quantities that they refer to. */
void free_node_capacities(struct node_record *n);
void update_capacity_usage(const struct group_record *g, struct node_record *n, bool add);
/* Get the capacity of node `n` for `quantity`; NULL: the node does not limit that quantity. */
static inline struct offer *find_node_capacity(const struct node_record *n,
                                               const struct quantity *quantity)
{
    for (unsigned i = 0; i < n->offer_count; i++)
        if (n->offers[i].quantity == quantity)
            return &n->offers[i];
    return NULL;
}

/* Get the position of the first capacity need of `g` that does not fit on node `n` beside the
 * node's other groups. Returns `need_count` if all needs fit. */
unsigned first_unmet_need(const struct group_record *g, const struct node_record *n);
/* Return whether node `n` has free capacity for the `needs` of a group not yet counted there. */
bool needs_fit(const struct need *needs, unsigned count, const struct node_record *n);
uint64_t free_capacity_on(const struct quantity *quantity, const struct node_record *n);
void quantities_release(struct cluster *c);
const char *verify_capacity_usage(const struct cluster *c);

#endif
