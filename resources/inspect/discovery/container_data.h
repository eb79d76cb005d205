/* Finds a container's data, in its volumes and in its own layer. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_CONTAINER_DATA_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_CONTAINER_DATA_H

#include "resources/inspect/discovery/subject.h"

/* Add the data directories, and the field `volumes` of protocol.h. `answer` is the driver's. */
void container_data_search(struct subject *s, const struct value *answer);

#endif
