/* Checks the commands that create or change a mirror. Pure. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_GROUPS_MIRRORS_H
#define HOLDFAST_GROUPMGR_COMMANDS_GROUPS_MIRRORS_H

#include "groupmgr/state/record.h"

/* Refuse a new mirror on two nodes without a witness, and one that would share its Minor or Port
 * with another on a node. `r` is null for a new mirror. Returns 0, or the code in `reply`. */
[[nodiscard]] uint32_t mirror_settings_check(const struct cluster *c, const struct resource *r,
                                             const struct property_list *given,
                                             struct reply *reply);

#endif
