/* The operation of a group set. Since SET_OPERATION_LEVEL.
 *
 * A call for a set begins an operation of the set, like a call for any group. The set itself runs
 * nothing: each member that has work gets an operation with the same id, its *part*. The set's
 * operation lasts until all parts have finished. It is queued while only queued parts are left.
 *
 * Invariant: a call is undone for the set and all its members, or not at all. This holds because
 * - the former desired states are kept until the set's operation has finished (wanted_state.h);
 * - a member that has stopped keeps its slot until then (slots.c), so it can start again;
 * - a cancel or a refused stop in any part goes through set_operation_revert(). */
#ifndef HOLDFAST_GROUPMGR_RULES_SET_OPERATION_H
#define HOLDFAST_GROUPMGR_RULES_SET_OPERATION_H

#include "groupmgr/state/record.h"

/* Return whether `g` is a member with a running or queued part of the operation `id`. */
bool member_has_part(const struct group_record *g, uint64_t id);
/* Return whether the running operation of `g` is a part of the running operation of its set. */
bool member_runs_part(const struct group_record *g);
/* Make the start that a spare has just begun a part of the set's online, if one is under way. */
void member_join_online(struct group_record *member);
/* Return whether an online of the set must wait for the queued start of this member. */
bool member_start_is_awaited(const struct group_record *member);
/* Restore the desired states that the set's operation `op` has changed. If it has stopped members,
 * give those that have finished a new part. The caller must then undo all parts. */
void set_operation_revert(struct cluster *c, struct group_record *set, const struct operation *op);
/* Finish, queue or resume the operation of `set` according to its parts. All members must be
 * settled. Returns true if an operation has finished. */
bool set_operation_update(struct cluster *c, struct group_record *set);
/* Record an event if the state or the operation of `set` has changed. */
void set_update_state(struct cluster *c, struct group_record *set);
/* Between commands: returns what is wrong with the operation of `set`, or NULL. */
const char *set_operation_fault(const struct group_record *set);

#endif
