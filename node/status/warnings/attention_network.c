/* Health warnings for networks that should carry cluster traffic or a floating IP, and fail on some
 * nodes: one of each kind per network. The cluster's only network gets none, since a node that
 * loses it is down. Also warns of running groups whose addresses or guests clients
 * cannot reach. */
#include <string.h>

#include "base/format/shell_quote.h"
#include "groupmgr/state/nodes/guest_links.h"
#include "groupmgr/state/nodes/ip_address.h"
#include "groupmgr/state/nodes/network.h"
#include "node/status/views/badge.h"
#include "node/status/warnings/attention_private.h"

static const char *describe_interface_problem(const struct finder *f, const struct net_interface *i)
{
    const struct node *other = cluster_node(f->facts->cluster, i->facts.unreached);

    if (i->state == INTERFACE_FAILED)
        return "has no link";
    if (i->facts.is_unnumbered)
        return "has a link, but its gateway does not answer";
    if (i->facts.hearing == HEARING_NOTHING)
        return "has a link, but receives nothing from other machines";
    if (i->facts.is_isolated)
        return "reaches no other node";
    return arena_printf(f->a, "does not reach %s", other != NULL ? other->name : "all nodes");
}

/* Return whether interface `i` deserves a warning. In a network used only by clients, it need not
 * reach the other nodes, as long as it receives traffic. */
static bool interface_has_lost_network(const struct cluster *c, const struct net_interface *i)
{
    if (i == NULL || i->state == INTERFACE_UP || i->state == INTERFACE_UNAVAILABLE)
        return false;
    if (interface_has_cluster_traffic(c, i))
        return cluster_settings(c)->networks.len > 0;
    return (i->state == INTERFACE_FAILED || i->facts.hearing == HEARING_NOTHING ||
            interface_is_dead_port(i)) &&
           !cluster_node(c, i->node)->witness && interface_may_carry_floating_ip(c, i);
}

static void check_network_lost(const struct finder *f, const struct network *n)
{
    const struct cluster *c = f->facts->cluster;
    const struct net_interface *first = NULL;
    struct attention_names names = {0};

    for (const struct node *node = NULL; (node = cluster_next_node(c, node)) != NULL;) {
        const struct net_interface *i = node_interface_in_network(node, n);

        if (!interface_has_lost_network(c, i))
            continue;
        first = first != NULL ? first : i;
        attention_names_add(&names, node->name);
    }
    if (first == NULL)
        return;
    struct attention_item *item =
        attention_add(f, ATTENTION_NETWORK_LOST, ip_format_subnet(&n->subnet).text);
    item->names = names;
    item->text = arena_printf(f->a, "network %s does not work for %s: %s of %s %s", n->name,
                              attention_format_names(f, &names), first->facts.adapter,
                              names.first[0], describe_interface_problem(f, first));
    if (interface_has_cluster_traffic(c, first))
        item->does = "sends cluster traffic over the other networks; clients cannot do that";
    item->advice =
        arena_printf(f->a, "check %s before another network fails; `holdfast network show %s`",
                     first->state == INTERFACE_FAILED ? "the cable, the switch and the adapter"
                                                      : "the switch, the VLAN and the firewalls",
                     shell_operand(n->name).text);
}

static bool node_has_address_in_subnet(const struct node *n, const struct ip_address *subnet)
{
    for (unsigned k = 0; k < n->interface_count; k++)
        if (!n->interfaces[k]->facts.is_unnumbered &&
            ip_same_subnet(&n->interfaces[k]->facts.address, subnet))
            return true;
    return false;
}

static bool node_has_lost_its_address(const struct node *n, const struct ip_address *subnet)
{
    struct ip_address a;

    for (unsigned k = 0; k < n->interface_count; k++)
        if (n->interfaces[k]->facts.carries_cluster)
            return false;
    return ip_parse_host(n->address, &a) && ip_contains(subnet, &a);
}

/* Skip witness nodes: they are often at another site, without the cluster's other networks. */
static void warn_of_nodes_missing_from_subnet(const struct finder *f,
                                              const struct ip_address *subnet, bool is_chosen)
{
    const struct ip_text name = ip_format_subnet(subnet);
    struct attention_names names = {0};

    for (const struct node *n = NULL; (n = cluster_next_node(f->facts->cluster, n)) != NULL;)
        if (n->state != NODE_DOWN && n->interface_count > 0 &&
            !node_has_address_in_subnet(n, subnet) &&
            (is_chosen ? !n->witness : node_has_lost_its_address(n, subnet)))
            attention_names_add(&names, n->name);
    if (names.count == 0)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_NETWORK_MISSING, name.text);
    item->names = names;
    item->text = arena_printf(
        f->a, "network %s carries cluster traffic, but %s %s no address in it", name.text,
        attention_format_names(f, &names), names.count == 1 ? "has" : "have");
    item->advice = is_chosen ? arena_printf(f->a,
                                            "give each node an address with that prefix length, or "
                                            "`holdfast network remove %s`",
                                            shell_operand(name.text).text)
                             : "put the node's configured address back on its adapter";
}

void attention_check_networks(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    const struct strings *chosen = &cluster_settings(c)->networks;
    struct ip_address subnet;

    for (size_t at = 0; at < chosen->len; at += strlen(chosen->text + at) + 1)
        if (ip_parse_subnet(chosen->text + at, &subnet))
            warn_of_nodes_missing_from_subnet(f, &subnet, true);
    for (unsigned i = 0; i < cluster_network_count(c); i++) {
        const struct network *n = cluster_network_at(c, i);

        check_network_lost(f, n);
        if (chosen->len > 0 && network_has_cluster_traffic(c, n) &&
            !network_is_cluster_network(c, n))
            warn_of_nodes_missing_from_subnet(f, &n->subnet, false);
    }
}

static bool clients_cannot_reach_group(const struct finder *f, struct finding *found)
{
    return group_is_unreachable(f->facts->cluster, found->group);
}

static void describe_unreachable_guest(const struct finder *f, const struct fold *fold,
                                       const struct node *owner, struct attention_item *item)
{
    const struct resource *r = find_unreachable_guest(f->facts->cluster, fold->oldest.group);
    struct guest_link link;
    const char *why = guest_dead_link(r, owner, &link);

    item->text =
        arena_printf(f->a, "clients cannot reach %s: the guest %s uses %s of %s, and %s",
                     format_warning_subject(f, fold), r->name, link.name, owner->name, why);
    item->advice = arena_printf(f->a,
                                "check the cable, the switch port and the ports of %s on %s; "
                                "`holdfast node attributes` shows the link on the other nodes",
                                link.name, owner->name);
}

static void describe_unreachable_groups(const struct finder *f, const struct fold *fold,
                                        struct attention_item *item)
{
    const struct group *g = fold->oldest.group;
    const struct node *owner = cluster_node(f->facts->cluster, g->owner);
    const struct resource *r = find_unreachable_floating_ip(f->facts->cluster, g);

    if (g->dead_port_at_ms != 0)
        item->does = arena_printf(f->a, "moves group %s to another node in %s", g->name,
                                  attention_format_time_until(f, g->dead_port_at_ms));
    if (r == NULL) {
        describe_unreachable_guest(f, fold, owner, item);
        return;
    }
    const struct net_interface *i = resource_interface(r, owner);

    item->text = arena_printf(f->a, "clients in network %s cannot reach %s: %s of %s %s",
                              i->network->name, format_warning_subject(f, fold), i->facts.adapter,
                              owner->name, describe_interface_problem(f, i));
    item->advice = arena_printf(f->a,
                                "check the cable, the switch port and the VLAN of %s; `holdfast "
                                "network show %s` shows the other nodes",
                                owner->name, shell_operand(i->network->name).text);
}

const struct group_rule attention_unreachable_rule = {ATTENTION_GROUP_UNREACHABLE, BY_OWNER, false,
                                                      clients_cannot_reach_group,
                                                      describe_unreachable_groups};
