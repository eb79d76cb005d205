/* How a guest gets to another node. Pure. */
#ifndef HOLDFAST_NODE_SERVICES_EXECUTOR_GUEST_MOVE_H
#define HOLDFAST_NODE_SERVICES_EXECUTOR_GUEST_MOVE_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

/* Return whether `r` is a running guest that a planned move would save or migrate, so that the
 * target must fit the guest as it runs now. Otherwise the guest would boot there. The instructions
 * of the operation of `moving` count, unless that is NULL. */
bool guest_move_keeps_memory(const struct resource *r, const struct group *moving);
/* Get the `state_paths` for the driver of `r` (resources/driver/driver.h). They borrow from `r`. */
struct value guest_list_state_paths(const struct resource *r, struct arena *a);

#endif
