/* Capacity: the quantities that nodes offer and groups need, by name. A node does not limit a
 * quantity that it does not name. */
#ifndef HOLDFAST_GROUPMGR_STATE_CAPACITY_H
#define HOLDFAST_GROUPMGR_STATE_CAPACITY_H

#include "groupmgr/state/record.h"

void needs_set(struct cluster *c, struct group_record *g, const struct strings *list);
/* Return whether needs_set() would leave the needs as they are. */
bool needs_equal(struct cluster *c, const struct group_record *g, const struct strings *list);
/* Get how much of `quantity` the group needs. */
uint64_t need_of(const struct group_record *g, const struct quantity *quantity);
void node_set_capacities(struct cluster *c, struct node_record *n, const struct strings *list);
/* Free the offers of `n`, but not their quantities. */
void offers_release(struct node_record *n);
/* Add the group's needs to the usage of `n`, or subtract them again. */
void needs_account(const struct group_record *g, struct node_record *n, bool add);
/* Get the offer of `quantity` by `n`; NULL: `n` does not limit it. */
static inline struct offer *offer_find(const struct node_record *n, const struct quantity *quantity)
{
    for (unsigned i = 0; i < n->offer_count; i++)
        if (n->offers[i].quantity == quantity)
            return &n->offers[i];
    return NULL;
}

/* Get the position of the first need of `g` that does not fit on `n` next to the node's other
 * groups. Returns `need_count` if all needs fit. */
unsigned first_unmet_need(const struct group_record *g, const struct node_record *n);
/* Return whether these needs of a group that has no place on `n` fit there. */
bool needs_fit(const struct need *needs, unsigned count, const struct node_record *n);
/* Get the largest need of `quantity` that fits on `n` beside its groups. */
uint64_t free_capacity_on(const struct quantity *quantity, const struct node_record *n);
void quantities_release(struct cluster *c);
const char *capacity_fault(const struct cluster *c);

#endif
