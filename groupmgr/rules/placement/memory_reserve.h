/* Finds the groups whose guests would fit nowhere if their node were lost
 * (state/placement/guest_memory.h). It asks placement for one group after the other, as a failover
 * does, but needs no copy of the state, so that each status can afford it. Changes no state. */
#ifndef HOLDFAST_GROUPMGR_RULES_MEMORY_RESERVE_H
#define HOLDFAST_GROUPMGR_RULES_MEMORY_RESERVE_H

#include "groupmgr/state/objects.h"

/* Call `found` for each such group of `lost`. A group that no node could take for other reasons
 * than memory is left out. */
void find_guests_without_reserve(struct cluster *c, const struct node *lost,
                                 void (*found)(const struct group *g, void *data), void *data);

#endif
