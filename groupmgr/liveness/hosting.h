/* Consequences for groups when a node becomes able or unable to host them. */
#ifndef HOLDFAST_GROUPMGR_LIVENESS_HOSTING_H
#define HOLDFAST_GROUPMGR_LIVENESS_HOSTING_H

#include "groupmgr/state/record.h"

/* Mark `n`, which is up, as down and take its groups from it. */
void node_declare_down(struct cluster *c, struct node_record *n, enum cause cause);
/* Call `act` for each group that `n` owns, the highest priority first. `act` may take
 * groups away from `n`. */
void node_for_each_group(struct cluster *c, struct node_record *n,
                         void (*act)(struct cluster *, struct group_record *, enum cause),
                         enum cause cause);
/* Call this when `n`, which is up, can host no more groups for now. Groups that a drain took from
 * `n` no longer come back automatically, unless `n` is paused: then they come back when it is
 * resumed. */
void node_on_unable_to_host(struct cluster *c, struct node_record *n);
/* Start `g` if it was parked on an owner that can host groups by now. */
void start_group_if_owner_can_host(struct cluster *c, struct group_record *g);
/* If `n` can host groups now, do what happens once at that moment: plan the failbacks to it,
 * advance the retries, and record `cause`, which says what has changed about `n`, in its waiting
 * groups. */
void node_on_able_to_host(struct cluster *c, struct node_record *n, enum cause cause);
/* Mark `n` as down, and end its graceful stop or drain if one was under way. */
void node_mark_down(struct cluster *c, struct node_record *n, enum cause cause);

#endif
