/* Starts a container, and takes the holds on it. Each start makes a new container, so that it
 * has the present properties and is the same on every node. Blocks. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_START_H
#define HOLDFAST_RESOURCES_CONTAINER_START_H

#include "resources/driver/driver.h"

/* Start the resource's container, or take it over if it runs with the right configuration. One that
 * has another is replaced; one that is not the resource's is refused and left alone. */
enum driver_outcome start_container(struct driver *d);

/* For could_start() of the driver. */
enum driver_outcome start_is_possible(struct driver *d);

/* Have the engine remove the container that this node has made for the resource, even one that
 * runs. If there is none afterwards, drop HOLD_UNDO. */
void start_remove_container(struct driver *d, uint32_t limit_ms);

#endif
