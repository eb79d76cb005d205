/* Handles dependencies between local groups, using resource states that are not yet replicated. */
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/resources/sets.h"
#include "node/services/executor/executor_private.h"

/* Get the next related group that this node owns from `w`, skipping order-only dependencies. */
static const struct group *next_local_group(const struct executor *x, struct group_walk *w,
                                            const struct group *(*next)(struct group_walk *))
{
    const struct group *g;

    while ((g = next(w)) != NULL)
        if (g->owner == x->self &&
            group_dependency_kind(w->dependency) != GROUP_DEPENDENCY_START_ONLY)
            break;
    return g;
}

/* Return whether no other group can replace the provider in dependency `d` on this node. */
static bool is_sole_provider(const struct group_dependency *d)
{
    return !group_is_set(d->group) || group_dependency_kind(d) == GROUP_DEPENDENCY_SAME_NODE;
}

const struct resource *executor_find_in_provider_groups(const struct executor *x,
                                                        const struct group *g,
                                                        bool (*holds)(const struct local *))
{
    struct group_walk w = {.from = g};

    for (const struct group *p; (p = next_local_group(x, &w, group_next_provider)) != NULL;) {
        for (unsigned i = 0; is_sole_provider(w.dependency) && i < p->resource_count; i++) {
            const struct local *l = executor_local(x, p->resources[i]->id);

            if (l != NULL && p->resources[i]->state == RESOURCE_ONLINE && holds(l))
                return p->resources[i];
        }
    }
    return NULL;
}

bool executor_runs_dependent_group(const struct executor *x, const struct group *g)
{
    struct group_walk w = {.from = g};

    for (const struct group *d; (d = next_local_group(x, &w, group_next_dependent)) != NULL;) {
        for (unsigned i = 0; i < d->resource_count; i++) {
            const struct local *l = executor_local(x, d->resources[i]->id);

            if (l != NULL && local_runs(l) &&
                !(x->winding_down && x->spares_copies && l->suspension.continues))
                return true;
        }
    }
    return false;
}

static void fail_dependents(struct executor *x, const struct group *g, const char *why,
                            unsigned depth)
{
    struct group_walk w = {.from = g};

    for (const struct group *d; (d = next_local_group(x, &w, group_next_dependent)) != NULL;) {
        bool is_new = false;

        for (unsigned i = 0; is_sole_provider(w.dependency) && i < d->resource_count; i++) {
            struct local *l = executor_local(x, d->resources[i]->id);

            if (l == NULL || l->walk == x->walk)
                continue;
            l->walk = x->walk;
            is_new = true;
            if (l->state == MONITOR_ONLINE || l->state == MONITOR_ONLINE_PENDING)
                monitor_fail_with(x->monitor, l->id, l->operation, why);
        }
        if (is_new && depth < DEPENDENCY_DEPTH_MAX)
            fail_dependents(x, d, why, depth + 1);
    }
}

void executor_fail_dependent_groups(struct executor *x, const struct group *g, const char *why)
{
    x->walk++;
    fail_dependents(x, g, why, 0);
}
