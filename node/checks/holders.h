/* Gives each disk, address, guest and unit (groupmgr/state/resources/claim.h) one holder.
 *
 * Two resources *conflict* if they are in different groups, and name the same object. A name such
 * as /dev/sdb or nginx.service means one object only if some node is a possible owner of both. Two
 * names of a device are compared by this node's /dev, which is why the state machine cannot decide.
 *
 * The paths of a held guest (guest_paths.h) are disks, too. They conflict even within a group,
 * unless both only read, both are <shareable/>, or a `disk` reserves the device for the guest.
 *
 * A call that would make a conflict is refused. Conflicts exist all the same: a former release has
 * accepted them, two calls have raced, or the called node lacks the device. So each start also asks
 * for the holder. The thread that owns the state; reads only /dev, which does not block. */
#ifndef HOLDFAST_NODE_CHECKS_HOLDERS_H
#define HOLDFAST_NODE_CHECKS_HOLDERS_H

#include "groupmgr/groupmgr.h"

/* Return whether all resources of `g`, or of its set, have `n` as a possible owner. */
bool group_has_possible_owner(const struct group *g, const struct node *n);
/* Return whether some node may own both groups. `change` may be a command that changes the possible
 * owners of a resource of `g`, or NULL. */
bool groups_share_possible_owner(const struct cluster *c, const struct group *g,
                                 const struct group *other, const struct command *change);

/* Refuse `cmd`, of any kind, with ERROR_INVALID_PARAMETER if it would make a new conflict. `c` is
 * the state before `cmd`. Returns 0 otherwise. */
[[nodiscard]] uint32_t holders_check_command(const struct cluster *c, const struct command *cmd,
                                             struct reply *ret);

struct holders;

/* List the resources that have their object, or are about to. The list lives in `a`, and is valid
 * until the next command. */
const struct holders *holders_list(const struct cluster *c, struct arena *a);
/* Describe the resource that keeps the pending start of `r` from its object; NULL: none. `call` is
 * the index of the call that has asked for this start, or 0. A resource that may still run on a
 * lost node counts, unless that call has met it (double_run.h) and has taken the risk.
 *
 * Invariant: of two conflicting resources, at most one gets NULL until it has stopped. The one
 * whose start is later in the log sees the other as pending or running. */
const char *holders_find(const struct holders *all, const struct resource *r, uint64_t call,
                         struct arena *a);

#endif
