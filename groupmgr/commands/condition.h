/* Commands that count only if the settings are still those that the client has read: `expect`.
 * The log orders all commands, so of two editors who have read the same, one is refused. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_CONDITION_H
#define HOLDFAST_GROUPMGR_COMMANDS_CONDITION_H

#include "groupmgr/state/record.h"

/* Check `cmd->expect` before the command's handler runs: 0, or refuses. The handler reports a
 * missing object. */
uint32_t condition_check(const struct cluster *c, const struct command *cmd, struct reply *reply);

#endif
