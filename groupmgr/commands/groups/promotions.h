/* Extra checks and updates that resource commands need for Promotion resources (promotion.h). */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_PROMOTIONS_H
#define HOLDFAST_GROUPMGR_COMMANDS_PROMOTIONS_H

#include "groupmgr/state/record.h"

/* Refuse a command that would break a promotion, before its handler runs; else return 0. */
[[nodiscard]] uint32_t check_command_against_promotions(const struct cluster *c,
                                                        const struct command *cmd,
                                                        struct reply *reply);
/* Check that `r`, which need not be a promotion, may move to the group `to`. */
[[nodiscard]] uint32_t promotion_move_check(const struct resource_record *r,
                                            const struct group_record *to, struct reply *reply);

/* Link the Promotion resource `r` to the resource that its `Of` names, or unlink `r` before its
 * deletion. Both functions ignore other resources and clone instances. */
void promotion_attach(struct cluster *c, struct resource_record *r);
void promotion_detach(struct cluster *c, struct resource_record *r);
/* Update the implied group dependencies after the Promotion `r` has left the group `from`. */
void promotion_on_group_change(struct cluster *c, const struct resource_record *r,
                               struct group_record *from);

#endif
