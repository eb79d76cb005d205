/* Preemption: takes groups offline for a group of higher priority, and starts them again when
 * there is capacity.
 *
 * Victims, the groups that are taken offline, stop by an ordinary operation. Until all victims on a
 * node are offline, the node takes no other group that needs capacity (first_unmet_need()), so that
 * the freed capacity adds up. Then the queue is served, the highest priority first. Nothing else is
 * remembered: if another group of higher priority takes the capacity first, preemption begins
 * again.
 *
 * Groups that lack capacity in the same command get their own victims (promise.h), which stop side
 * by side. In later commands, a group that the coming capacity would hold chooses none: it waits
 * until the victims are offline. So a steady flow of new victims cannot keep a node closed. */
#ifndef HOLDFAST_GROUPMGR_RULES_PREEMPT_H
#define HOLDFAST_GROUPMGR_RULES_PREEMPT_H

#include "groupmgr/state/record.h"
#include "groupmgr/state/veto.h"

/* Limits on the number of groups that wait for capacity promised by preemption. They all start in
 * the command that reports the last preempted group's stop, so the queue works in small batches.
 * The groups of a lost node are more urgent, and have the higher limit. */
enum { PROMISES_MAX = 256, QUEUED_PROMISES_MAX = 4 };

/* Take groups of lower priority offline so that `g` can go to some node; false if that would not
 * help, or not now. The groups taken offline wait for capacity in the queue. */
bool preempt_for(struct cluster *c, struct group_record *g);
/* Preempt groups of lower priority for the queued group `g`: for capacity, not anti-affinity. */
bool preempt_for_queued(struct cluster *c, struct group_record *g);
/* Preempt the group `v`, which has no operation and no pending resource: take it offline. */
void preempt_victim(struct cluster *c, struct group_record *v, enum motive motive);
/* Return whether preempt_for() would take a group offline. Only for checks between commands. */
bool preemption_is_due(const struct cluster *c, const struct group_record *g);
/* Get the priority below which `g` may preempt other groups; 0 if `g` may not preempt. */
uint32_t preempts_below(const struct cluster *c, const struct group_record *g);
/* Return whether the capacity `needs` would fit on node `n` if the preemptible groups below
 * `priority` stopped, besides those already stopping. Needs update_preemption_candidates(). */
bool preemption_suffices(const struct need *needs, unsigned count, const struct node_record *n,
                         uint32_t priority);
/* If `g` was preempted and is offline now, queue it to wait for capacity. True if the wait has
 * begun. */
bool queue_preempted_group(struct cluster *c, struct group_record *g);

#endif
