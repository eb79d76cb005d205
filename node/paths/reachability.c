#include "node/paths/reachability.h"

/* Return whether packets from `self` to `to` leave through `own`. Configured addresses may be in
 * different subnets, with a router between them. */
static bool traffic_leaves_via_interface(const struct node *self, const struct net_interface *own,
                                         const struct net_interface *to)
{
    const struct net_interface *direct = node_interface_in_network(self, to->network);

    return direct != NULL ? direct == own : own->facts.carries_cluster && to->facts.carries_cluster;
}

static struct reach_finding assess_reachability(const struct cluster *c, const struct node *self,
                                                const struct net_interface *own,
                                                reach_verdict_of verdict_of, const void *data)
{
    struct reach_finding found = {.interface = own->id};
    bool some_work = false, some_unknown = false;
    uint32_t failing = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        for (unsigned k = 0; n != self && k < n->interface_count; k++) {
            const struct net_interface *to = n->interfaces[k];

            if (to->state < INTERFACE_UNREACHABLE || !traffic_leaves_via_interface(self, own, to))
                continue;
            enum path_verdict verdict = verdict_of(to, data);
            some_work |= verdict == PATH_WORKS;
            some_unknown |= verdict == PATH_UNKNOWN;
            if (verdict == PATH_FAILS && failing == 0)
                failing = n->id;
            if (verdict == PATH_FAILS && found.unreached == 0 && !to->facts.is_isolated)
                found.unreached = n->id;
        }
    if (!some_work && failing != 0) {
        found.unreached = failing;
        found.is_isolated = true;
    } else if (!some_work && some_unknown) {
        found.unreached = own->facts.unreached;
        found.is_isolated = own->facts.is_isolated;
    }
    return found;
}

void reachability_update(struct reach_findings *r, const struct cluster *c, const struct node *self,
                         uint64_t now_ms, reach_verdict_of verdict_of, const void *data)
{
    for (unsigned k = 0; k < self->interface_count; k++) {
        const struct net_interface *own = self->interfaces[k];
        struct reach_finding *last = &r->items[k], found = {.interface = own->id};

        if (own->facts.has_link)
            found = assess_reachability(c, self, own, verdict_of, data);
        if (found.interface != last->interface || found.unreached != last->unreached ||
            found.is_isolated != last->is_isolated) {
            *last = found;
            last->since_ms = now_ms;
        }
        bool is_partial = found.unreached != 0 && !found.is_isolated;
        last->has_lasted =
            now_ms - last->since_ms >= (is_partial ? REACH_PARTIAL_HOLD_MS : REACH_HOLD_MS);
    }
}

void reachability_fill_interface_report(const struct reach_findings *r, const struct node *self,
                                        bool is_probed, struct interface_facts *facts)
{
    facts->unreached = 0;
    facts->is_isolated = false;
    if (!facts->has_link || !is_probed)
        return;
    for (unsigned k = 0; k < self->interface_count; k++) {
        const struct net_interface *own = self->interfaces[k];
        const struct reach_finding *found = &r->items[k];
        bool counts = found->interface == own->id && found->has_lasted;

        if (interface_list_find(&(struct interface_list){facts, 1}, &own->facts) == NULL)
            continue;
        if (own->facts.is_isolated && found->interface == own->id && !found->is_isolated && !counts)
            continue;
        facts->unreached = counts ? found->unreached : own->facts.unreached;
        facts->is_isolated = counts ? found->is_isolated : own->facts.is_isolated;
    }
}
