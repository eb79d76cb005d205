/* Possible owners of a resource: the nodes that may own it. Without a list, all nodes may. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_POSSIBLE_OWNERS_H
#define HOLDFAST_GROUPMGR_COMMANDS_POSSIBLE_OWNERS_H

#include "groupmgr/state/record.h"

[[nodiscard]] uint32_t owners_check(const struct cluster *c, const struct resource_record *r,
                                    const struct name_list *owners, struct reply *reply);
/* Set the possible owners of `r`, which owners_check() has accepted. */
void owners_set(struct cluster *c, struct resource_record *r, const struct name_list *owners);
/* Refuse `cmd`, of any kind, if it takes a node from the possible owners of a resource whose start
 * on that node is planned, or that has yet to be probed there. */
[[nodiscard]] uint32_t planned_start_check(const struct cluster *c, const struct command *cmd,
                                           struct reply *reply);
/* Return whether a RESOURCE_SET or RESOURCE_REMOVE_OWNER takes `n` off the possible owners. */
bool command_removes_owner(const struct cluster *c, const struct command *cmd,
                           const struct node_record *n);

#endif
