/* Finds out whether the cluster state is small, without reading all of a large one. */
#ifndef HOLDFAST_NODE_REPLICA_STATE_SIZE_H
#define HOLDFAST_NODE_REPLICA_STATE_SIZE_H

#include <stddef.h>

struct cluster;

/* Return whether a snapshot of `c` would have less than about `bytes`. */
bool cluster_state_size_is_below(const struct cluster *c, size_t bytes);

#endif
