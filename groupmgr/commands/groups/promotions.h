/* What promotions (groupmgr/promotion.h) add to the commands for resources. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_PROMOTIONS_H
#define HOLDFAST_GROUPMGR_COMMANDS_PROMOTIONS_H

#include "groupmgr/state/record.h"

/* Check any command before its handler runs: returns 0, or refuses. */
uint32_t promotions_check(const struct cluster *c, const struct command *cmd, struct reply *reply);
/* Check that `r`, which need not be a promotion, may move to the group `to`. */
uint32_t promotion_move_check(const struct resource_record *r, const struct group_record *to,
                              struct reply *reply);

/* Connect `r` to the original that its `Of` names now, or disconnect it before it is deleted. Both
 * do nothing unless `r` is the definition of a promotion. */
void promotion_attach(struct cluster *c, struct resource_record *r);
void promotion_detach(struct cluster *c, struct resource_record *r);
/* Let the implied dependency follow `r`, which has left the group `from`. */
void promotion_on_group_change(struct cluster *c, const struct resource_record *r,
                               struct group_record *from);

#endif
