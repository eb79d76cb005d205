/* The handlers of the commands. apply.c calls them.
 *
 * A handler checks everything before it changes anything. So nothing has changed if it returns a
 * code other than 0, ERROR_IO_PENDING, ERROR_CLUSTER_GROUP_QUEUED and
 * ERROR_RESOURCE_PROPERTIES_STORED. `reply` receives the detail of a refusal. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_HANDLERS_H
#define HOLDFAST_GROUPMGR_COMMANDS_HANDLERS_H

#include "groupmgr/state/record.h"

typedef uint32_t command_handler(struct cluster *c, const struct command *cmd, struct reply *reply);

#define COMMAND(kind, name, handler, ...) command_handler handler;
#include "groupmgr/state/commands.def"

/* Replace the operation of `g` with the offline that `cmd` requests, and plan its stops. */
void group_plan_offline(struct cluster *c, struct group_record *g, const struct command *cmd);

#endif
