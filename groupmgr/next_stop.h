/* Says which call a resource's next stop is for, so that its owner can follow the call's
 * instructions also if it has to stop the resource before the cluster orders that. Pure. */
#ifndef HOLDFAST_GROUPMGR_NEXT_STOP_H
#define HOLDFAST_GROUPMGR_NEXT_STOP_H

#include "groupmgr/groupmgr.h"

/* Return whether the group's running operation stops `r`, now or when its turn comes. */
bool resource_stops_for_operation(const struct resource *r);
/* Get the operation that is going to stop `r`: the running one, or else a queued offline or move.
 * NULL: none is. Borrowed until the next command. */
const struct operation *resource_next_stop(const struct resource *r);
/* Return whether the group's running operation is a forced offline, and terminates `r`. False if
 * `r` is terminated in the course of another call, which has asked for something else. */
bool resource_is_forced_offline(const struct resource *r);

#endif
