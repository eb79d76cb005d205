/* A new epoch of a cluster begins when a majority is lost for good and an operator lets one node go
 * on without it. Nodes of another epoch do not belong to this cluster, and none of their messages
 * may reach its log: the entry with the forced configuration may have the same index and term as
 * another entry of the old epoch (docs/internals/consistency.md). */
#ifndef HOLDFAST_CONSENSUS_STORAGE_EPOCH_H
#define HOLDFAST_CONSENSUS_STORAGE_EPOCH_H

#include <stdint.h>

enum { EPOCH_FIRST = 1 };

/* Get the code with which a node of epoch `ours` refuses a peer of epoch `theirs`, and the reason
 * (static). Both nodes log the reason, so it reads the same from either side.
 * The code ERROR_CLUSTER_NODE_NOT_MEMBER means that the peer's epoch is over: a peer that receives
 * this code must stop for good. */
[[nodiscard]] uint32_t epoch_refusal(uint32_t theirs, uint32_t ours, const char **ret_reason);

#endif
