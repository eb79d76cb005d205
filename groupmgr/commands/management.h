/* Changes and enforces the modes of groupmgr/management.h. Each function returns 0, or refuses. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_MANAGEMENT_H
#define HOLDFAST_GROUPMGR_COMMANDS_MANAGEMENT_H

#include "groupmgr/state/record.h"

uint32_t change_management_mode(struct cluster *c, enum management next, struct reply *reply);
/* Check that the cluster's management mode allows `cmd`, which may be any command. */
uint32_t check_management_mode_allows(const struct cluster *c, const struct command *cmd,
                                      struct reply *reply);

#endif
