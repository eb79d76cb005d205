/* Texts that explain why a group cannot leave its node, for refusals, dry runs, `why` and attention
 * items. They describe the current state. Pure; texts are static, or in the arena. */
#ifndef HOLDFAST_NODE_VIEWS_MOVE_BLOCKERS_H
#define HOLDFAST_NODE_VIEWS_MOVE_BLOCKERS_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

/* Get why no other node can take `g`: "redis may run only on n3", "n1 is paused; n2 is
 * down". NULL: one can. */
const char *move_blocker_reason(const struct cluster *c, const struct group *g, struct arena *a);

/* Get why a failed drain has left `g` on its owner. NULL: no failed drain has. */
const char *move_blocker_after_drain(const struct cluster *c, const struct group *g,
                                     struct arena *a);

/* Get the reason for a refusal that found no other node, whose code alone would say that a node is
 * down. NULL: `reply` is not such a refusal. */
const char *move_blocker_for_refusal(const struct cluster *c, const struct reply *reply,
                                     struct arena *a);

#endif
