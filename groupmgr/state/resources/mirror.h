/* Finds the mirrors in the replicated state, and the file systems on them. Pure.
 *
 * A mirror's primary completes no write that its successor could lack
 * (resources/types/mirror/rules.h). So the mirror is the guard of the file system on its device. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_MIRROR_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_MIRROR_H

#include "groupmgr/state/cluster.h"

#define MIRROR_NEEDS_WITNESS \
    "two nodes need a witness for a mirror, or the loss of either would freeze its writes"

/* Return whether `r`, which may be null, is a mirror or one of its copies. */
bool resource_is_mirror(const struct resource *r);
/* Return whether `c` has a mirror, and only two nodes once `leaving` nodes have left it. */
bool mirror_needs_witness(const struct cluster *c, unsigned leaving);
/* Return whether the Device of `r` is that of a mirror on whose promotion `r` depends. */
bool resource_is_on_mirror(const struct resource *r);

#endif
