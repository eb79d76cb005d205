/* Says which call a resource's next stop is for, so that its owner can follow the call's
 * instructions also if it has to stop the resource before the cluster orders that. Pure. */
#ifndef HOLDFAST_GROUPMGR_NEXT_STOP_H
#define HOLDFAST_GROUPMGR_NEXT_STOP_H

#include "groupmgr/groupmgr.h"

/* Return whether the instructions of the group's running operation apply to a stop of `r`. Those of
 * a call for one resource do not apply to others that a failure stops meanwhile. */
bool resource_stop_is_instructed(const struct resource *r);
/* Return whether the group's running operation stops `r`, now or when its turn comes. */
bool resource_stops_for_operation(const struct resource *r);
/* Get the operation whose instructions apply to the next stop of `r`: the running one, or else a
 * queued offline or move. NULL: there is none. Borrowed until the next command. */
const struct operation *resource_next_stop(const struct resource *r);
/* Return whether the group's running operation is a forced offline, and terminates `r`. False if
 * `r` is terminated in the course of another call, which has asked for something else. */
bool resource_is_forced_offline(const struct resource *r);

#endif
