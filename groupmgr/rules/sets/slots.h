/* Decides which members of a group set run (groupmgr/sets.h).
 *
 * A set has Copies slots. A member with a slot is treated like any group: it starts, waits in the
 * queue and is restarted. A spare is stopped, and keeps its desired state for later. A member loses
 * its slot if it is no longer desired online, if its node is lost or drained, or if it cannot run
 * and a spare can. Otherwise one that runs stays.
 *
 * Invariant: a copy starts only while at most Copies members may be running. This holds because
 * - nothing of a spare starts (start_is_futile());
 * - a slot is given only while fewer than Copies members have one or may still run;
 * - a member on a lost node counts until a group could have failed over from there: its
 *   TerminateBudget is over, and the node is fenced if that is required.
 * After Copies was lowered, the surplus runs until it has stopped. */
#ifndef HOLDFAST_GROUPMGR_RULES_SETS_SLOTS_H
#define HOLDFAST_GROUPMGR_RULES_SETS_SLOTS_H

#include "groupmgr/state/record.h"

/* Bring members, slots and states of the sets up to date. This decides by the state alone, so an
 * extra run changes nothing. Returns whether groups are left to be settled. */
bool sets_run(struct cluster *c);
/* Wake the sets of a state that was read from a snapshot, except those that were asleep on the
 * replica which wrote it although sets_run() would change them. */
void sets_restored(struct cluster *c);
/* Give out the free slots of a set for a client's call, which starts the members itself. */
void set_assign_slots_for_call(struct cluster *c, struct group_record *set);
/* Find a slot for a spare that a client wants to start: a free one, or that of a member that does
 * not run (`*ret_holder`; else NULL). Returns false if there is none. */
bool member_find_slot(const struct group_record *member, struct group_record **ret_holder);
/* Get a locked resource that would have to stop if Copies were lowered to `copies`; NULL: none. */
const struct resource *surplus_locked_resource(const struct group_record *set, uint32_t copies);
/* Set `spare` without starting or stopping anything; CAUSE_NONE gives a slot. */
void member_set_spare(struct cluster *c, struct group_record *member, enum cause spare);
/* Make a member a spare, and stop it. */
void member_withdraw_slot(struct cluster *c, struct group_record *member);
/* Return whether a spare could start in place of the member now. */
bool member_is_replaceable(const struct group_record *member);
/* Return whether `g` is a queued member that must leave its slot to a spare with a higher score. */
bool member_is_outscored(const struct group_record *g);
/* Forget the failure of a spare's resource, so that the spare can replace another member again. */
void spare_retry_due(struct cluster *c, struct resource_record *r);
/* Check the members and slots of all sets: returns what is wrong, or NULL. */
const char *sets_fault(const struct cluster *c);

#endif
