/* Checks the promises of dependencies between groups after a command. It reads only the states of
 * resources, and none of the rules. */
#ifndef HOLDFAST_TESTS_LIB_DEPENDENCY_ORACLE_H
#define HOLDFAST_TESTS_LIB_DEPENDENCY_ORACLE_H

#include "groupmgr/group_dependencies.h"
#include "groupmgr/groupmgr.h"
#include "groupmgr/sets.h"

/* `r` is Online or pending, and its group needs `p`. */
static inline const char *provider_breach(const struct resource *r, const struct group *p)
{
    bool supports = false, starts = false;

    for (unsigned i = 0; i < p->resource_count; i++) {
        const struct resource *one = p->resources[i];
        enum cause cause = one->why.cause;

        supports |= one->state == RESOURCE_ONLINE || one->maintenance;
        starts |= one->state == RESOURCE_ONLINE_PENDING;
        if (one->state == RESOURCE_OFFLINE_PENDING && !one->terminate &&
            (cause == CAUSE_REQUESTED_OFFLINE || cause == CAUSE_REQUESTED_MOVE ||
             cause == CAUSE_DRAIN) &&
            p->owner == r->group->owner)
            return "its provider stops before it";
    }
    if (supports)
        return NULL;
    if (starts && p->owner == r->group->owner)
        return "its provider starts again under it";
    return resource_visible_state(r) == RESOURCE_ONLINE ? "it runs on without its provider" : NULL;
}

/* Get the promise that is broken for `r`; NULL: none. The cluster was never in maintenance. */
static inline const char *dependency_breach(const struct resource *r)
{
    struct group_walk w = {.from = r->group};
    const char *breach = NULL;

    if (r->state == RESOURCE_OFFLINE || r->state == RESOURCE_FAILED)
        return NULL;
    for (const struct group *p; breach == NULL && (p = group_next_provider(&w)) != NULL;) {
        enum group_dependency_kind kind = group_dependency_kind(w.dependency);

        if (kind == GROUP_DEPENDENCY_SAME_NODE && p->owner != r->group->owner &&
            resource_visible_state(r) == RESOURCE_ONLINE)
            return "it runs on another node than its provider";
        if (kind == GROUP_DEPENDENCY_SAME_NODE ||
            (kind == GROUP_DEPENDENCY_ANY_NODE && p->set == NULL))
            breach = provider_breach(r, p);
    }
    return breach;
}

#endif
