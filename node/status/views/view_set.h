/* Writes the extra fields that API answers have for group sets (clones) and their resources. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_VIEW_SET_H
#define HOLDFAST_NODE_STATUS_VIEWS_VIEW_SET_H

#include "groupmgr/state/resources/set_state.h"
#include "node/status/views/views.h"

/* Write the extra fields of a group set or of one of its members; a plain group has none. */
void view_set(const struct view *v, const struct group *g, struct sink *s);
/* Write the field `original` for a clone instance, or `runs_on` for a clone; else nothing. */
void view_clone_fields(const struct view *v, const struct resource *r, struct sink *s);
/* Get the resource whose failure and status are shown for `r`: `r` itself or, for a resource of a
 * group set, the copy (clone instance) in the worst state. */
const struct resource *find_instance_in_worst_state(const struct resource *r);
/* Return whether a clone instance may still run on a lost node, by LeaseLossAction=continue;
 * nothing waits for it. For a set or its resource, count only instances that should be offline. */
bool resource_may_run_on_lost_node(const struct resource *r);
bool group_may_run_on_lost_node(const struct group *g);

#endif
