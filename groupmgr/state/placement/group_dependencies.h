/* Dependencies between groups, for readers of the state. A dependent needs a provider; either may
 * be a set. rules/dependents.h has the rules. */
#ifndef HOLDFAST_GROUPMGR_STATE_PLACEMENT_GROUP_DEPENDENCIES_H
#define HOLDFAST_GROUPMGR_STATE_PLACEMENT_GROUP_DEPENDENCIES_H

#include "groupmgr/state/objects.h"

const char *group_dependency_kind_name(enum group_dependency_kind kind); /* "same-node" */

/* Get a dependency's effective kind: an implied dependency is always same-node. */
static inline enum group_dependency_kind group_dependency_kind(const struct group_dependency *d)
{
    return d->implied ? GROUP_DEPENDENCY_SAME_NODE : d->kind;
}

/* Get the plain groups and sets that depend on `g` or on its set, by id; NULL after the last. */
const struct group *group_dependent_at(const struct group *g, unsigned i);
/* Return whether the dependency `d` of `g`, or of its set, lets `g` start on some node. */
bool group_dependency_is_met(const struct group *g, const struct group_dependency *d);

/* Iterator over a group's providers or dependents, with members in place of a set. A same-node
 * dependency yields only the member on the owner of `from`. Set `from` and zero the rest. */
struct group_walk {
    const struct group *from;
    const struct group_dependency *dependency; /* The dependency that led to the current group. */
    unsigned at, member;
};

const struct group *group_next_provider(struct group_walk *w);
const struct group *group_next_dependent(struct group_walk *w);

/* Get the running groups that a stop of `g` would stop, too. The caller frees the array. */
const struct group **groups_stopped_with(const struct group *g, unsigned *ret_count);
/* Get a dependent group that must stop before `g` can stop; NULL: none. */
const struct group *group_awaited_dependent(const struct group *g);
/* Get the provider or set that keeps `g` from starting; NULL: none. */
const struct group *group_awaited_provider(const struct group *g);
/* Return whether all groups that `g` depends on are Online, or will be without another request. */
bool group_providers_will_be_online(const struct group *g);

#endif
