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

/* Update whether `r` may run without a lease, after it left state `from` or got new settings. */
void update_continue_flag(struct cluster *c, struct resource_record *r, enum resource_state from);
void clear_continue_flag(struct cluster *c, struct resource_record *r);
/* Record that no resource on node `n` still runs under LeaseLossAction=continue. */
void clear_continue_flags_on_node(struct cluster *c, const struct node_record *n);
/* Return whether `r` may still run on its lost node because of LeaseLossAction=continue. */
bool instance_continues_on_lost_node(const struct resource *r);
/* Get a resource of the set member `m` that would keep running without a lease; NULL: none. */
const struct resource *find_instance_running_without_lease(const struct group *m);
/* Refuse a change of `set` if a resource has LeaseLossAction=continue, or a clone instance may
 * still run with that setting. `change` names the change in the error message. */
[[nodiscard]] uint32_t refuse_if_set_runs_without_lease(const struct group *set, const char *change,
                                                        struct reply *reply);
/* Get why LeaseLossAction=continue is refused for a resource of `type` in `g`; NULL if allowed. */
const char *why_cannot_run_without_lease(const struct group *g, const char *type);

#endif
