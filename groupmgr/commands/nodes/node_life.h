/* Nodes that come up, go down, and renew their leases. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_NODE_LIFE_H
#define HOLDFAST_GROUPMGR_COMMANDS_NODE_LIFE_H

#include "groupmgr/state/record.h"

/* Check that `n`, the node `id`, is up and in the incarnation `incarnation`: returns 0, or refuses.
 * `n` is NULL if there is no such node. */
[[nodiscard]] uint32_t node_incarnation_check(const struct node_record *n, uint32_t id,
                                              uint64_t incarnation, struct reply *reply);

/* For a node that renews its lease outside the Raft log: refuse to treat `n` as unresponsive unless
 * `named` is the index of the NODE_SUSPECT command in force. */
[[nodiscard]] uint32_t check_node_is_suspected(const struct node_record *n, uint64_t named,
                                               struct reply *reply);
/* Undo a NODE_SUSPECT: `n` has renewed its lease via the Raft log, so voters may renew it again. */
void node_clear_suspicion(struct cluster *c, struct node_record *n);

#endif
