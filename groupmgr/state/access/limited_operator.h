/* What a limited operator (access.h) may do: operate its own groups, without stopping or displacing
 * any other. state/access/preemption_ban.h has the part that a refusal cannot do. */
#ifndef HOLDFAST_GROUPMGR_STATE_ACCESS_LIMITED_OPERATOR_H
#define HOLDFAST_GROUPMGR_STATE_ACCESS_LIMITED_OPERATOR_H

#include "groupmgr/state/cluster.h"

/* In the flags of an operation: a limited operator has queued this move. No call has this flag. */
enum { QUEUED_MOVE_MUST_NOT_PREEMPT = 0x40000000 };

/* Get the kind of object that a command of a limited operator names: OBJECT_GROUP or
 * OBJECT_RESOURCE. Returns 0 for a command that no limited operator may give. */
enum object_kind limited_operator_object(enum command_kind kind);
/* Check that `who` may operate the group or resource `name`. Returns 0, or ERROR_ACCESS_DENIED. An
 * object that does not exist is reported as such, since `who` may read that anyway. */
[[nodiscard]] uint32_t limited_operator_check_object(const struct cluster *c,
                                                     const struct author *who,
                                                     enum object_kind object, const char *name,
                                                     struct reply *ret);
/* Check the object of `cmd`, and all other groups that `cmd` would stop or displace. */
[[nodiscard]] uint32_t limited_operator_check_command(const struct cluster *c,
                                                      const struct command *cmd, struct reply *ret);
/* Return whether `cmd` only asks for a start that is due anyway, as in a failover. Such a call must
 * not cost the group its right to preempt. */
bool limited_operator_repeats_start(const struct cluster *c, const struct command *cmd);
/* Return whether `g` waits for a node or capacity that it might get by preemption, if a limited
 * operator had not started it. */
bool group_waits_instead_of_preempting(const struct group *g);

#endif
