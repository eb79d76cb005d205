/* What the cluster has scheduled for a group, for `why` and the console. Pure. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_NEXT_STEPS_H
#define HOLDFAST_NODE_STATUS_VIEWS_NEXT_STEPS_H

#include "node/status/views/views.h"

/* Write the field `next`: the scheduled steps of `g`, the earliest first. */
void view_next_steps(const struct view *v, const struct group *g, struct sink *s);

#endif
