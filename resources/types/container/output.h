/* Copies what a container prints to the resource's log. A process of its own does that, the
 * follower: it may wait for the engine or the disk, and it outlives a driver that is replaced. It
 * exits after the container, or with the resource. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_OUTPUT_H
#define HOLDFAST_RESOURCES_CONTAINER_OUTPUT_H

#include "resources/types/container/container_holds.h"

/* Start a follower unless one runs. It copies what was printed after `since_ms` of the wall clock;
 * 0: everything. */
void output_follow(struct driver *d, const struct container_facts *facts, uint64_t since_ms);
/* Wait until the follower has copied the last output of a container that has exited, but not for an
 * engine that hangs. */
void output_finish(struct driver *d);

#endif
