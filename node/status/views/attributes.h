/* Writes node and cluster attributes for API answers. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_ATTRIBUTES_H
#define HOLDFAST_NODE_STATUS_VIEWS_ATTRIBUTES_H

#include "node/status/views/views.h"

/* Write the answer of attribute.list. `only` is NULL for the cluster and all nodes, and `name` is
 * "" for all names. */
void view_attributes(const struct view *v, const struct node *only, const char *name,
                     struct sink *s);

void view_unmet_requirements(const struct view *v, const struct group *g, struct sink *s);
/* Write the map entry `tracked`: the result of the group's tracked check on each node. */
void view_tracked_check(const struct view *v, const struct group *g, struct sink *s);
/* Get why the tracked check of `g` does not pass on `n`; NULL: it does, or has no result yet. */
const char *tracked_check_reason(const struct group *g, const struct node *n);

#endif
