/* Starts a container, and writes its cleanup records. Each start creates a new container, so that
 * it has the current properties and is the same on every node. Blocks. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_START_H
#define HOLDFAST_RESOURCES_CONTAINER_START_H

#include "resources/driver/driver.h"

/* Start the resource's container, or take it over if it runs with the right configuration. An
 * outdated container is replaced; a foreign container is left alone and fails the start. */
enum driver_outcome start_container(struct driver *d);

enum driver_outcome container_could_start(struct driver *d);

/* Have the engine remove the container that this node has made for the resource, even one that
 * runs. If there is none afterwards, drop HOLD_UNDO. */
void remove_own_container(struct driver *d, uint32_t limit_ms);

#endif
