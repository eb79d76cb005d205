/* Texts that explain why a group cannot leave its node, for refusals, dry runs, `why` and health
 * warnings. They describe the current state. Pure; texts are static, or allocated in the arena. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_MOVE_BLOCKERS_H
#define HOLDFAST_NODE_STATUS_VIEWS_MOVE_BLOCKERS_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

/* Explain why no other node can take the group `g`: "redis may run only on n3", "n1 is paused; n2
 * is down". NULL: some node can. */
const char *move_blocker_reason(const struct cluster *c, const struct group *g, struct arena *a);

/* Explain that `g` cannot start until the node with its data is back, and name the way out; NULL:
 * that is not the case. */
const char *explain_wait_for_data(const struct cluster *c, const struct group *g, struct arena *a);

/* Write the field `blockers`: why each other node that cannot take `g` cannot. */
void view_move_blockers(const struct cluster *c, const struct group *g, struct sink *s);

/* Explain why a failed drain has left the group `g` on its node; NULL: that is not the case. */
const char *explain_why_group_not_drained(const struct cluster *c, const struct group *g,
                                          struct arena *a);

/* Explain a refusal to move a group for lack of another node; the error code alone would say that a
 * node is down. NULL: `reply` is not such a refusal. */
const char *explain_move_refusal(const struct cluster *c, const struct reply *reply,
                                 struct arena *a);

#endif
