/* Keeps the calls of limited operators (access.h) from preempting other groups.
 *
 * A refusal cannot do that, since a start may lack capacity long after its call was accepted. So
 * the call bans its group from preempting, and the group waits for capacity like one of low
 * priority.
 *
 * Invariant: every start that follows from such a call is banned. These are the starts of the group
 * itself, of the dependents that stop for it, and of the spare that replaces a member. The ban ends
 * when the group runs again, when its node is lost under it, or when another client operates it.
 * From then on, recovery follows the priorities that the administrator has set. */
#ifndef HOLDFAST_GROUPMGR_STATE_PREEMPTION_BAN_H
#define HOLDFAST_GROUPMGR_STATE_PREEMPTION_BAN_H

#include "groupmgr/state/record.h"

/* Set or lift the ban of `g`, whose operation begins because of `cause`. */
void preemption_ban_on_operation(struct cluster *c, struct group_record *g, enum cause cause);
/* Ban `g`, which stops for the group or set `provider`, if that one is banned. */
void preemption_ban_inherit(struct cluster *c, struct group_record *g,
                            const struct group *provider);
/* Ban `spare`, which is about to start, if it does so for a banned set or member. */
void preemption_ban_pass_to_spare(struct cluster *c, struct group_record *spare);
/* Lift the ban of `g` if no start is left for it to forbid. `state` is the group's new state. */
void preemption_ban_review(struct cluster *c, struct group_record *g, enum group_state state);
/* Lift the ban of `g`, and that of its set, which would pass to the spare that replaces `g`. */
void preemption_ban_lift(struct cluster *c, struct group_record *g);
/* Let the move of `g` that is about to be queued carry its caller's ban, and give `g` back the ban
 * that it had before: until the move begins, `g` must fail over as usual. */
void preemption_ban_defer_to_move(struct cluster *c, struct group_record *g, bool was_banned);
/* Return whether `g` is banned when its queued operation begins. The author of the command that
 * lets it begin has no say in that. */
bool preemption_ban_covers_queued(const struct group_record *g);
void preemption_ban_set(struct cluster *c, struct group_record *g, bool is_banned);

#endif
