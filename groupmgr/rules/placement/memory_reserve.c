#include "groupmgr/rules/placement/memory_reserve.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/state/placement/guest_memory.h"

static bool typed_memory_excludes_a_node(const struct group_record *g, const struct decision *d)
{
    for (unsigned i = 0; i < d->candidate_count; i++)
        if (d->candidates[i].rule == PLACEMENT_CAPACITY &&
            strcmp(g->needs[d->candidates[i].value].quantity->name, GUEST_MEMORY_QUANTITY) == 0)
            return true;
    return false;
}

/* Place `g` on paper, and return whether its guests lack memory there. */
static bool assume_failover(struct cluster *c, const struct group_record *g,
                            struct arrivals *arrivals)
{
    const struct question q = {.not_this = g->owner, .assumed = arrivals};
    struct decision d;
    const struct node_record *host = placement_choose(c, g, &q, &d);

    if (host == NULL)
        return typed_memory_excludes_a_node(g, &d);
    bool lacks = guest_memory_shortage_beside_mib(&g->group, &host->node,
                                                  arrivals->guest_memory_mib[host->slot]) > 0;

    arrivals->groups[host->slot]++;
    arrivals->guest_memory_mib[host->slot] += group_guest_memory_need_mib(&g->group);
    return lacks;
}

void find_guests_without_reserve(struct cluster *c, const struct node *lost,
                                 void (*found)(const struct group *g, void *data), void *data)
{
    struct arrivals arrivals = {0};
    unsigned count;

    if (!cluster_counts_guest_memory(c) || node_record(lost)->guest_memory_mib == 0)
        return;
    struct group_record **groups = node_groups_by_priority(node_record(lost), &count);

    for (unsigned i = 0; i < count; i++) {
        const struct group_record *g = groups[i];

        /* A group that is on its way counts on its target already. */
        if (g->share.at != NULL && g->share.toward == NULL && g->group.set == NULL &&
            group_is_wanted(g) && assume_failover(c, g, &arrivals))
            found(&g->group, data);
    }
    free(groups);
}
