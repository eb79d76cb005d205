/* Maintenance of a resource: an operator works on its service. Failures are noted, but not acted
 * upon, and no preference stops or moves the resource (groupmgr/state/veto.h).
 *
 * Invariant: only a client ends the maintenance, by saying so or by taking the resource offline. It
 * outlasts restarts, moves and the loss of the node. */
#ifndef HOLDFAST_GROUPMGR_RULES_RESOURCE_MAINTENANCE_H
#define HOLDFAST_GROUPMGR_RULES_RESOURCE_MAINTENANCE_H

#include "groupmgr/state/record.h"

/* Return whether the state of `r` lets its maintenance begin. */
bool resource_can_enter_maintenance(const struct resource *r);
void resource_maintenance_begin(struct cluster *c, struct resource_record *r);
/* End the maintenance of `r`, which is not pending, and recover from a failure during it. */
void resource_maintenance_end(struct cluster *c, struct resource_record *r);
/* End the maintenance of the resources of `g` that have been taken offline. That is done when the
 * call is over, since it can be undone until then. */
void end_maintenance_of_offline_resources(struct cluster *c, struct group_record *g);

#endif
