/* Copies what a container prints to the resource's log. A process of its own does that, the
 * follower: it may wait for the engine or the disk, and it outlives a driver that is replaced. It
 * exits after the container, or with the resource. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_OUTPUT_H
#define HOLDFAST_RESOURCES_CONTAINER_OUTPUT_H

#include "resources/types/container/container_holds.h"

/* Start the process that copies the container's output to the log, unless it runs. It copies what
 * was printed after the wall-clock time `since_ms`; 0: everything. */
void output_start_copy(struct driver *d, const struct container_facts *facts, uint64_t since_ms);
/* Wait briefly until the last output of an exited container is copied to the log. */
void output_await_log_follower(struct driver *d);

#endif
