#include "node/peers/paths/reachability.h"

#include <sys/param.h>

#include "groupmgr/state/nodes/network.h"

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

            if (to->state < INTERFACE_UNREACHABLE || to->facts.is_unnumbered ||
                !traffic_leaves_via_interface(self, own, to))
                continue;
            enum path_verdict verdict = verdict_of(to, data);
            some_work |= verdict == PATH_WORKS;
            some_unknown |= verdict == PATH_UNKNOWN;
            if (verdict == PATH_FAILS && failing == 0)
                failing = n->id;
            if (verdict == PATH_FAILS && found.unreached == 0 && !to->facts.is_isolated)
                found.unreached = n->id;
        }
    found.has_answer = some_work;
    if (!some_work && failing != 0) {
        found.unreached = failing;
        found.is_isolated = true;
    } else if (!some_work && some_unknown) {
        found.unreached = own->facts.unreached;
        found.is_isolated = own->facts.is_isolated;
    }
    return found;
}

static void add_up_outages(struct port_history *port, bool was_isolated, bool is_isolated,
                           uint64_t now_ms)
{
    uint64_t passed_ms = now_ms - port->updated_ms;

    port->updated_ms = now_ms;
    if (was_isolated)
        port->outage_ms = MIN(port->outage_ms + passed_ms, REACH_OUTAGE_MS_MAX);
    else
        port->outage_ms -= MIN(port->outage_ms, passed_ms);
    if (is_isolated && !was_isolated && port->outage_ms >= REACH_HOLD_MS)
        port->flaps = true;
    port->flaps &= port->outage_ms > 0;
}

static void await_first_probe(struct port_history *port, const struct net_interface *own,
                              bool has_answer, uint64_t now_ms)
{
    if (!own->facts.awaits_probe)
        port->awaits_probe_since_ms = 0;
    else if (port->awaits_probe_since_ms == 0)
        port->awaits_probe_since_ms = now_ms;
    port->is_probed =
        own->facts.awaits_probe &&
        (has_answer || now_ms - port->awaits_probe_since_ms >= REACH_FIRST_PROBE_MS_MAX);
}

void reachability_update(struct reach_findings *r, const struct cluster *c, const struct node *self,
                         uint64_t now_ms, reach_verdict_of verdict_of, const void *data)
{
    uint64_t silent_hold_ms = MIN(REACH_SILENT_HOLD_MS, 3 * cluster_settings(c)->link_probe_ms);

    for (unsigned k = 0; k < self->interface_count; k++) {
        const struct net_interface *own = self->interfaces[k];
        struct reach_finding *last = &r->items[k], found = {.interface = own->id};

        if (own->facts.has_link && !own->facts.is_unnumbered)
            found = assess_reachability(c, self, own, verdict_of, data);
        if (found.interface != last->interface)
            r->ports[k] = (struct port_history){.updated_ms = now_ms};
        add_up_outages(&r->ports[k], last->is_isolated, found.is_isolated, now_ms);
        await_first_probe(&r->ports[k], own, found.has_answer, now_ms);
        if (found.interface != last->interface || found.unreached != last->unreached ||
            found.is_isolated != last->is_isolated) {
            *last = found;
            last->since_ms = now_ms;
        }
        bool is_partial = found.unreached != 0 && !found.is_isolated;
        bool is_silent = found.is_isolated && (r->silent >> k & 1) != 0;
        uint64_t hold_ms = is_partial  ? REACH_PARTIAL_HOLD_MS
                           : is_silent ? silent_hold_ms
                                       : REACH_HOLD_MS;
        /* The next outage may have begun, and a report between the two would restart the wait. */
        bool may_relapse =
            own->facts.is_isolated && !found.is_isolated && (r->doubtful >> k & 1) != 0;

        last->has_lasted = (now_ms - last->since_ms >= hold_ms && !may_relapse) ||
                           (found.is_isolated && r->ports[k].flaps);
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
        if (own->facts.is_isolated && found->interface == own->id && !found->is_isolated &&
            !counts && !r->ports[k].flaps)
            continue;
        facts->unreached = counts ? found->unreached : own->facts.unreached;
        facts->is_isolated = counts ? found->is_isolated : own->facts.is_isolated;
    }
}

void reachability_fill_port_report(const struct reach_findings *r, const struct cluster *c,
                                   const struct node *self, struct interface_facts *facts)
{
    facts->awaits_probe = false;
    for (unsigned k = 0; facts->has_link && k < self->interface_count; k++) {
        const struct net_interface *own = self->interfaces[k];
        bool is_known = r->items[k].interface == own->id;

        if (interface_list_find(&(struct interface_list){facts, 1}, &own->facts) == NULL)
            continue;
        if (own->facts.awaits_probe ? !(is_known && r->ports[k].is_probed) : !own->facts.has_link)
            facts->awaits_probe = interface_relies_on_probes(c, own);
        if (is_known && r->ports[k].flaps && facts->is_isolated &&
            own->facts.hearing != HEARING_UNKNOWN && own->facts.hearing < facts->hearing)
            facts->hearing = own->facts.hearing;
    }
}
