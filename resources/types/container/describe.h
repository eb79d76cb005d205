/* Describes a container that somebody else has made, for resources/inspect/discovery/. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_DESCRIBE_H
#define HOLDFAST_RESOURCES_CONTAINER_DESCRIBE_H

#include "resources/driver/driver.h"

/* Print the JSON {container, image, volumes, changes} of the container that is named like the
 * resource. The members are the engine's answers, or null; `volumes` is an array of those. Prints
 * nothing if the engine does not answer. */
void describe_foreign_container(struct driver *d);

#endif
