/* Finds out whether a state is small, without reading all of a large one. */
#ifndef HOLDFAST_NODE_REPLICA_STATE_SIZE_H
#define HOLDFAST_NODE_REPLICA_STATE_SIZE_H

#include <stdbool.h>
#include <stddef.h>

struct cluster;

/* Return whether a snapshot of `c` would have less than about `bytes`. */
bool state_is_smaller(const struct cluster *c, size_t bytes);

#endif
