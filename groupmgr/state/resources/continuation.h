/* LeaseLossAction=continue: a copy runs on when its node has lost its lease.
 *
 * The state cannot know when such a copy stops, so `continues` of struct resource stands from the
 * moment that the owner could be ordered to keep a run until that run is known to be over: the
 * owner has said so, or is confirmed off. An owner keeps a run only while its replica has that
 * flag.
 *
 * Invariant: while a copy has the flag, its set has Copies=all and no promotion, and the member
 * stays in the set. So the cluster never starts anything in the place of that copy, and nothing can
 * overlap it. Every command that would change this is refused, here or by double_run.h. */
#ifndef HOLDFAST_GROUPMGR_STATE_CONTINUATION_H
#define HOLDFAST_GROUPMGR_STATE_CONTINUATION_H

#include "groupmgr/state/record.h"

/* Update the flag `continues` of `r`, which has come from the state `from`, or has new settings. */
void continuation_update(struct cluster *c, struct resource_record *r, enum resource_state from);
/* Record that `r` no longer runs on its owner. */
void continuation_clear(struct cluster *c, struct resource_record *r);
/* Record that nothing runs on `n`. */
void continuation_clear_on_node(struct cluster *c, const struct node_record *n);
/* Return whether `r` has the flag `continues`, and its node is down. */
bool copy_continues_on_lost_node(const struct resource *r);
/* Get a resource of the member `m` that has the flag `continues`; NULL: none. */
const struct resource *member_continuing_copy(const struct group *m);
/* Refuse if a resource of `set` has LeaseLossAction=continue, or a copy has the flag `continues`.
 * `change` completes "which rules out". */
uint32_t continuation_check_set(const struct group *set, const char *change, struct reply *reply);
/* Get why a resource of `type` in `g` cannot have LeaseLossAction=continue; NULL: it can. */
const char *continuation_obstacle(const struct group *g, const char *type);

#endif
