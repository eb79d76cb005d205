/* Nodes that come up, go down, and renew their leases. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_NODE_LIFE_H
#define HOLDFAST_GROUPMGR_COMMANDS_NODE_LIFE_H

#include "groupmgr/state/record.h"

/* Check that `n`, the node `id`, is up and in the incarnation `incarnation`: returns 0, or refuses.
 * `n` is NULL if there is no such node. */
uint32_t node_incarnation_check(const struct node_record *n, uint32_t id, uint64_t incarnation,
                                struct reply *reply);

/* Refuse a command that treats `n` as unresponsive if `n` renews its lease directly, unless `named`
 * is the suspicion in force. */
uint32_t suspicion_check(const struct node_record *n, uint64_t named, struct reply *reply);
/* Let the voters grant leases to `n` again: a renewal of `n` through the log was accepted. */
void suspicion_clear(struct cluster *c, struct node_record *n);

#endif
