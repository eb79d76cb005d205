/* Capacity: the quantities that nodes offer and groups need, by name. A node does not limit a
 * quantity that it does not name. */
#ifndef HOLDFAST_GROUPMGR_STATE_CAPACITY_H
#define HOLDFAST_GROUPMGR_STATE_CAPACITY_H

#include "groupmgr/state/record.h"

void needs_set(struct cluster *c, struct group_record *g, const struct strings *list);
void offers_set(struct cluster *c, struct node_record *n, const struct strings *list);
/* Book the group's needs on `n`, or take them off again. */
void needs_book(const struct group_record *g, struct node_record *n, bool add);
/* Get the offer of `quantity` by `n`; NULL: `n` does not limit it. */
struct offer *offer_find(const struct node_record *n, const struct quantity *quantity);
/* Get the position of the first need of `g` that does not fit on `n` next to the node's other
 * groups. Returns `need_count` if all needs fit. */
unsigned need_lacking(const struct group_record *g, const struct node_record *n);
void quantities_release(struct cluster *c);
const char *capacity_fault(const struct cluster *c);

#endif
