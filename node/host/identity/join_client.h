/* Joins a cluster, if `join` is configured and the data directory is empty: see own_id.h. */
#ifndef HOLDFAST_NODE_HOST_IDENTITY_JOIN_CLIENT_H
#define HOLDFAST_NODE_HOST_IDENTITY_JOIN_CLIENT_H

#include "node/host/identity/own_id.h"

/* Ask the members in `config`, one by one, to admit this node. Blocks, forever if necessary, until
 * one has, and its key list is stored. Each new refusal is logged. */
void join_cluster_blocking(const struct config *config, const char *disk,
                           const struct own_keys *keys, struct joined *ret);

#endif
