/* COMPAT(level 3): gives the refusals of a later functional level while an earlier one is in force.
 * The state machine must then answer as older builds do, so the called node refuses before it
 * proposes the command. This is weaker: the node's local replica may be behind, and a node with an
 * older build does not check. */
#ifndef HOLDFAST_GROUPMGR_EARLY_CHECK_H
#define HOLDFAST_GROUPMGR_EARLY_CHECK_H

#include "groupmgr/groupmgr.h"

/* Refuse `cmd` before it is proposed if the newest functional level would refuse it, although the
 * cluster's current level accepts it. Returns 0 or the error code. Changes no state. */
[[nodiscard]] uint32_t cluster_precheck_command(struct cluster *c, const struct command *cmd,
                                                struct reply *ret);

#endif
