#include "node/status/forecast/group_changes.h"

#include <stdlib.h>

#include "base/memory.h"

void group_changes_init(struct group_changes *t, const struct cluster *c)
{
    const struct group *g;
    size_t count = 0;

    for (g = cluster_next_group(c, NULL); g != NULL; g = cluster_next_group(c, g))
        count++;
    *t = (struct group_changes){.all = xcalloc(count + 1, sizeof *t->all)};
    for (g = cluster_next_group(c, NULL); g != NULL; g = cluster_next_group(c, g))
        t->all[t->count++] =
            (struct group_change){.id = g->id, .owner = g->owner, .state = g->state};
}

void group_changes_release(struct group_changes *t)
{
    free(t->all);
    *t = (struct group_changes){0};
}

struct group_change *group_changes_find(const struct group_changes *t, uint64_t id)
{
    size_t low = 0, high = t->count;

    while (low < high) {
        size_t middle = (low + high) / 2;
        if (t->all[middle].id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return low < t->count && t->all[low].id == id ? &t->all[low] : NULL;
}

void group_changes_add_event(const struct group_changes *t, const struct cluster *c,
                             const struct event *e)
{
    const uint64_t parts[] = {e->id, e->node, (uint64_t)e->to, (uint64_t)e->cause};
    const struct resource *r = NULL;
    struct group_change *trace = NULL;

    if (e->object == OBJECT_GROUP)
        trace = group_changes_find(t, e->id);
    else if (e->object == OBJECT_RESOURCE && (r = cluster_resource(c, e->id)) != NULL)
        trace = group_changes_find(t, r->group->id);
    if (trace != NULL && e->cause == CAUSE_MAINTENANCE_ENDED &&
        e->command != COMMAND_RESOURCE_MAINTENANCE)
        trace->ends_maintenance = true;
    if (trace != NULL && r != NULL && r->maintenance && !r->with_cluster && e->from != e->to &&
        (e->to == RESOURCE_OFFLINE_PENDING || e->to == RESOURCE_OFFLINE))
        trace->interrupts_maintenance = true;
    for (size_t i = 0; trace != NULL && i < sizeof parts / sizeof parts[0]; i++)
        trace->changes = ((trace->changes >> 1 ^ parts[i]) * UINT64_C(0x100000001b3)) << 1 | 1;
}
