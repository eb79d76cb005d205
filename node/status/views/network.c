/* Networks and interfaces, as the API shows them. */
#include "node/status/views/parts.h"

void view_interface(const struct view *v, const struct net_interface *i, struct sink *s)
{
    sink_map(s, 13);
    sink_kv_uint(s, "id", i->id);
    sink_kv_str(s, "name", i->name);
    sink_kv_str(s, "node", view_node_name(v, i->node));
    sink_kv_str(s, "network", i->network->name);
    sink_kv_uint(s, "network_id", i->network->id);
    sink_kv_str(s, "adapter", i->facts.adapter);
    sink_kv_str(s, "address", ip_format(&i->facts.address).text);
    sink_kv_uint(s, "prefix_length", i->facts.address.prefix_length);
    sink_kv_bool(s, "unnumbered", i->facts.is_unnumbered);
    sink_kv_str(s, "hardware_address", i->facts.hardware);
    sink_kv_str(s, "state", interface_state_name(i->state));
    sink_kv_uint(s, "state_code", i->state);
    sink_kv_bool(s, "carries_cluster", interface_has_cluster_traffic(v->cluster, i));
}

void view_interfaces(const struct view *v, struct net_interface *const *interfaces, unsigned count,
                     struct sink *s)
{
    sink_kv_array(s, "interfaces", count);
    for (unsigned i = 0; i < count; i++)
        view_interface(v, interfaces[i], s);
}

void view_network(const struct view *v, const struct network *n, struct sink *s)
{
    sink_map(s, 10);
    sink_kv_uint(s, "id", n->id);
    sink_kv_str(s, "name", n->name);
    sink_kv_str(s, "address", ip_format(&n->subnet).text);
    sink_kv_uint(s, "prefix_length", n->subnet.prefix_length);
    sink_kv_str(s, "state", network_state_name(n->state));
    sink_kv_uint(s, "state_code", n->state);
    sink_kv_bool(s, "carries_cluster", network_has_cluster_traffic(v->cluster, n));
    sink_kv_uint(s, "role", n->role);
    view_properties(OBJECT_NETWORK, n, s);
    view_interfaces(v, n->interfaces, n->interface_count, s);
}

void view_networks(const struct view *v, struct sink *s)
{
    sink_array(s, cluster_network_count(v->cluster));
    for (unsigned i = 0; i < cluster_network_count(v->cluster); i++)
        view_network(v, cluster_network_at(v->cluster, i), s);
}
