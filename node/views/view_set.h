/* The fields that group sets add to the views of groups and resources. */
#ifndef HOLDFAST_NODE_VIEWS_VIEW_SET_H
#define HOLDFAST_NODE_VIEWS_VIEW_SET_H

#include "groupmgr/set_state.h"
#include "node/views/views.h"

/* Write the pairs for a set or a member; a plain group has none. */
void view_set(const struct view *v, const struct group *g, struct sink *s);
/* Write the pair for an original or a copy; a plain resource has none. */
void view_copies(const struct view *v, const struct resource *r, struct sink *s);
/* Get the resource whose failure and status a view of `r` shows: `r` itself, or for an original the
 * copy that most needs attention. */
const struct resource *view_most_urgent_copy(const struct resource *r);
/* Return whether a copy may be running on a lost node, by LeaseLossAction=continue. Nothing waits
 * for such a copy. For a set or an original, only copies that should be offline count. */
bool view_resource_may_continue(const struct resource *r);
bool view_group_may_continue(const struct group *g);

#endif
