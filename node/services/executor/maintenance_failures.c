/* Finds dependencies that have failed in maintenance. Such a resource stays Online, so the cluster
 * lets its dependents start. Only its node knows of the failure. A database must not start on an
 * unmounted mount point. */
#include "node/services/executor/executor_private.h"

/* Get the id of a provider of `r` that has failed in maintenance; 0: none. Each resource is
 * searched once in a walk. DEPENDENCY_DEPTH_MAX limits the recursion. */
static uint64_t find_failed_provider(struct executor *x, const struct resource *r)
{
    bool available[PROVIDERS_MAX];
    uint64_t found = 0;

    for (unsigned i = 0; i < r->provider_count; i++) {
        const struct resource *p = r->providers[i];
        struct local *l = executor_local(x, p->id);

        available[i] = p->state == RESOURCE_ONLINE;
        if (l == NULL || !available[i])
            continue;
        if (l->walk != x->walk)
            l->ailing_provider = l->ailing ? l->id : find_failed_provider(x, p);
        l->walk = x->walk;
        available[i] = l->ailing_provider == 0;
        found = available[i] ? found : l->ailing_provider;
    }
    return found != 0 && !dependencies_are_satisfied(r, available) ? found : 0;
}

static bool has_failed_in_maintenance(const struct local *l)
{
    return l->ailing;
}

const struct resource *executor_provider_failed_in_maintenance(struct executor *x,
                                                               const struct resource *r)
{
    x->walk++;
    if (x->ailing == 0)
        return NULL;
    const struct resource *own = cluster_resource(executor_state(x), find_failed_provider(x, r));
    return own != NULL ? own
                       : executor_find_in_provider_groups(x, r->group, has_failed_in_maintenance);
}
