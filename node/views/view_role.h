/* Shows roles, scores and steps (groupmgr/promotion.h) among the fields of a resource. */
#ifndef HOLDFAST_NODE_VIEWS_VIEW_ROLE_H
#define HOLDFAST_NODE_VIEWS_VIEW_ROLE_H

#include "node/views/views.h"

/* Count the pairs that view_role() writes. */
unsigned view_role_pairs(const struct resource *r);
void view_role(const struct view *v, const struct resource *r, struct sink *s);

#endif
