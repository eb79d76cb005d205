/* Starts groups by the cluster's own decision, after their owner died, came back, or was resumed.
 * Only this file applies the limits of such starts (staying offline after a cold start,
 * GroupStartDelay, Priority 0): a start that a client asks for ignores them. */
#ifndef HOLDFAST_GROUPMGR_RULES_AUTO_START_H
#define HOLDFAST_GROUPMGR_RULES_AUTO_START_H

#include "groupmgr/state/record.h"

/* Start the resources of `g` that are desired online: now, later (GroupStartDelay), or not at all
 * (Priority 0). The owner of `g` must be up. */
void group_start(struct cluster *c, struct group_record *g, enum operation_kind kind,
                 enum cause cause);
/* Like group_start(), but also with Priority 0: the set member `g` takes the place of one that was
 * in service until a drain or a failure. */
void group_start_as_successor(struct cluster *c, struct group_record *g, enum cause cause);
/* Take capacity for `g` on its owner before the cluster starts a resource of it. Takes nothing if
 * `g` has its capacity there already. Returns false if the owner has no capacity: `g` then waits in
 * the queue and starts when its turn comes. */
bool take_capacity_or_queue(struct cluster *c, struct group_record *g, enum cause cause);
/* Queue the start of `g`, which its owner cannot take now. The start replaces a queued move: what
 * matters is only that the group runs. */
void queue_group_start(struct cluster *c, struct group_record *g, enum cause cause);
bool group_would_auto_start(const struct group_record *g);
void on_group_start_timer(struct cluster *c, struct group_record *g);
/* Take capacity for `g`, which does not run, on its owner, before a resource of it starts there. If
 * this returns true, the caller starts `g` in this command. If false, the caller queues the start
 * (queue_put()), and groups of lower priority free capacity if that helps. When the start's turn
 * comes, target_for_online() chooses the node; if it finds none, `g` keeps waiting. */
bool capacity_take_for_start(struct cluster *c, struct group_record *g);
bool start_has_capacity(const struct cluster *c, const struct group_record *g);

#endif
