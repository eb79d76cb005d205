/* COMPAT(level 3): gives the refusals of a later functional level while an earlier one is in force.
 * The state machine must then answer as older builds do, so the called node refuses before it
 * proposes the command. This is weaker: the node's copy may be behind, and a node with an older
 * build does not check. */
#ifndef HOLDFAST_GROUPMGR_EARLY_CHECK_H
#define HOLDFAST_GROUPMGR_EARLY_CHECK_H

#include "groupmgr/groupmgr.h"

/* Returns 0, or the code with which the state machine would refuse `cmd` at LEVEL_MAX although it
 * accepts it at the level in force. Changes no state. */
uint32_t cluster_precheck_command(struct cluster *c, const struct command *cmd, struct reply *ret);

#endif
