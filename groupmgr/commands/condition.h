/* Optimistic locking: a command with `expect` applies only if the settings are unchanged since the
 * client read them. The log orders all commands, so of two concurrent editors one is refused. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_CONDITION_H
#define HOLDFAST_GROUPMGR_COMMANDS_CONDITION_H

#include "groupmgr/state/record.h"

/* Check `cmd->expect` before the command's handler runs: 0, or refuses. The handler reports a
 * missing object. */
[[nodiscard]] uint32_t check_expected_changed_index(const struct cluster *c,
                                                    const struct command *cmd, struct reply *reply);

#endif
