/* Dependencies between groups, as the API shows them. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_GROUP_DEPENDENCIES_H
#define HOLDFAST_NODE_STATUS_VIEWS_GROUP_DEPENDENCIES_H

#include "base/value.h"
#include "groupmgr/state/placement/group_dependencies.h"

/* Write the fields "providers", "dependents" and "awaited_dependent", if the group has any. */
void view_dependencies(const struct group *g, struct sink *s);
/* Describe what the queued operation `op` of group `g` waits for. `g` may be NULL. */
const char *describe_operation_wait(const struct group *g, const struct operation *op,
                                    struct phrase *ret);
/* Return whether `g` has stopped, and is Pending only because a dependent group may still run. */
bool group_waits_for_lost_dependent(const struct group *g);
/* Get a dependent group whose stop `g` waits for, even on a lost node; NULL: none is known. */
const struct group *find_blocking_dependent_group(const struct group *g);

#endif
