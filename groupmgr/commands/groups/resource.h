/* The deletion of a resource, for the commands that end with one. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_RESOURCE_H
#define HOLDFAST_GROUPMGR_COMMANDS_RESOURCE_H

#include "groupmgr/state/record.h"

[[nodiscard]] uint32_t refuse_if_resource_has_dependent(const struct resource_record *r,
                                                        struct reply *reply);
/* Return 0 if `cmd` may delete `r`, or else a code with the reason in `reply`. */
[[nodiscard]] uint32_t resource_delete_check(const struct resource_record *r,
                                             const struct command *cmd, struct reply *reply);
/* Delete and free `r`, which has passed resource_delete_check(). */
void resource_delete(struct cluster *c, struct resource_record *r);

#endif
