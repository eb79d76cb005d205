/* Skips the queued groups (*sleepers*) whose retry would change nothing, so that the cost of the
 * queue depends only on what has changed.
 *
 * What a try does depends on three things:
 * - the group itself. Any change of it wakes the group (state/placement/waiting.h).
 * - the inputs: the nodes' states and types, some settings, the level. They are compared before
 *   each use, and a difference wakes all groups.
 * - the accounts: capacity, anti-affinity and possible victims on each node. When these change on a
 *   node, each sleeper is checked against that node alone, which takes a few comparisons.
 *
 * Invariant: a try of a sleeping group changes nothing, unless the inputs differ or a change of the
 * accounts is noted that it has not been checked against. So results never depend on which groups
 * sleep, and they must not: after a restore from a snapshot all are awake. A new rule of placement
 * that reads anything else must be added here; queue_sleep_fault() finds the omission. */
#ifndef HOLDFAST_GROUPMGR_RULES_QUEUE_SLEEP_H
#define HOLDFAST_GROUPMGR_RULES_QUEUE_SLEEP_H

#include "groupmgr/state/record.h"

/* One pass over the sleepers, in the order of the queue. */
struct sleeper_walk {
    unsigned at;
    struct capacity_changes changes; /* From before the walk. */
    unsigned seen_at;            /* The sleepers from here on have seen `changes` already. */
};

/* Begin a walk; this may wake all groups. The caller must take the walk to its end. */
struct sleeper_walk sleepers_walk(struct cluster *c);
/* Wake and return the next sleeper for which a try may change something. Returns NULL if there is
 * none before `until`, or none at all if `until` is NULL. */
struct group_record *sleepers_next(struct cluster *c, struct sleeper_walk *w,
                                   const struct queue_rank *until);
/* After a walk: put the changed groups to sleep for which a try would change nothing. */
void queue_sleep(struct cluster *c);
/* At the end of each command: check the sleepers against its changes, and call queue_sleep().
 * Otherwise the next command that runs the queue would pay for these changes. */
void queue_update_sleepers(struct cluster *c);

/* Between commands: returns what is wrong with a sleeper, NULL if nothing is. */
const char *queue_sleep_fault(const struct cluster *c);

#endif
