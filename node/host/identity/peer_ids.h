/* Finds the raft ids of the peers in the configuration file.
 *
 * At first the ids are the places in the order of the peers' names: that is raft's first
 * configuration. Names and members change later, ids never do. So after the first start the data
 * directory gives the ids: this node's in `member` (own_id.h), the others' in `peers`
 * (peers_file.h).
 *
 * *Invariant:* once raft has begun in this directory, each id that a peer of `config` has is the
 * one that the cluster gave it. A peer that the directory does not know has no id, and is dialled
 * at the address in raft's own configuration. */
#ifndef HOLDFAST_NODE_HOST_IDENTITY_PEER_IDS_H
#define HOLDFAST_NODE_HOST_IDENTITY_PEER_IDS_H

#include "node/host/config/config.h"

/* Set the peers' node ids from the data directory. Call it before own_id_find(), which finds this
 * node's own id. If Raft has never run here, the stored id is discarded: the node has not voted
 * under it, and `peers` may have been corrected since. Returns 0, or a code with *ret_why (to free)
 * if the directory cannot be written. */
[[nodiscard]] uint32_t peer_ids_load_from_data_dir(struct config *config, char **ret_why);
/* Get the node id that the configured peer `p` may claim as an initial member; 0: none. The data
 * directory does not know an initial member that has never been up. That member's id is its
 * position in `peers`, while the configuration lists the same names as at the first start. */
uint32_t get_claimable_node_id(const struct config_peer *p);

#endif
