/* Fails the dependents of a failed disk locally, to avoid a deadlock. A "Physical Disk" without a
 * reservation finishes stopping only when nothing uses the disk, but the cluster stops the
 * dependents only after the disk is reported as Failed. The same holds for a promotion: DRBD cannot
 * be demoted while its device is open. */
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "groupmgr/state/resources/promotion.h"
#include "node/services/executor/executor_private.h"

static bool is_resource_in_list(const struct resource *r, const struct resource **list)
{
    while (*list != NULL && *list != r)
        list++;
    return *list != NULL;
}

static bool depends_on_lost_provider(const struct resource *r, const struct resource **lost,
                                     const struct executor *x)
{
    bool available[PROVIDERS_MAX], any = false;

    for (unsigned i = 0; i < r->provider_count; i++) {
        const struct local *l = executor_local(x, r->providers[i]->id);
        bool is_lost = is_resource_in_list(r->providers[i], lost);

        any |= is_lost;
        available[i] = !is_lost && l != NULL && l->state == MONITOR_ONLINE;
    }
    return any && !dependencies_are_satisfied(r, available);
}

void executor_fail_disk_dependents(struct executor *x, const struct local *l,
                                   const struct resource *disk)
{
    if (l->state != MONITOR_TERMINATING || l->obstacle == NULL ||
        (strcmp(disk->type, "Physical Disk") != 0 && !resource_is_promotion(disk)))
        return;
    const struct group *g = disk->group;
    const struct resource **lost = xcalloc(g->resource_count + 1, sizeof *lost);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *why = arena_printf(&a, "it depends on the %s %s, which has failed",
                                   resource_is_promotion(disk) ? "promotion" : "disk", disk->name);

    lost[0] = disk;
    for (unsigned before = 0, count = 1; before < count;) {
        before = count;
        for (unsigned i = 0; i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];
            const struct local *user = executor_local(x, r->id);

            if (is_resource_in_list(r, lost) || !depends_on_lost_provider(r, lost, x))
                continue;
            lost[count++] = r;
            if (user != NULL &&
                (user->state == MONITOR_ONLINE || user->state == MONITOR_ONLINE_PENDING))
                monitor_fail_with(x->monitor, r->id, user->operation, why);
        }
    }
    executor_fail_dependent_groups(x, g, why);
    free(lost);
}
