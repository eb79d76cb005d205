/* Finds the units that form one service: those that talk to each other within the node, those that
 * use the same data, and those that systemd ties together. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_TIES_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_TIES_H

#include "resources/inspect/discovery/subject.h"

/* Add to the service each examined unit that is tied to one of its units, unless the user has left
 * it out. Then set the `needs` of the units, which have no cycle. */
void ties_join_units(struct subject *s);

#endif
