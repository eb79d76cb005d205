/* Checks the Address and Network of an address resource against the networks of the cluster.
 *
 * Only a call that sets one of them, or Interface, is checked. So a network that is renamed, goes
 * away or gets another Role disturbs no resource that exists. */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "node/commands/build.h"
#include "node/replica/replica.h"
#include "node/server/server.h"

static const char *get_property_after_change(const struct building *b, const struct resource *r,
                                             const char *name)
{
    const struct property *p = find_property_in_command(b, name);

    if (p != NULL)
        return p->type == PROPERTY_SZ ? p->text : "";
    return r != NULL ? resource_text_property(r, name) : "";
}

static uint32_t check_address_in_network(struct building *b, const struct network *n,
                                         const struct ip_address *a)
{
    if (!ip_contains(&n->subnet, a))
        return build_refuse(b, ERROR_CLUSTER_NETWORK_NOT_FOUND_FOR_IP,
                            "%s is not in the network %.200s (%s): correct Address or Network",
                            ip_format(a).text, n->name, ip_format_subnet(&n->subnet).text);
    if (n->role == NETWORK_ROLE_ALL)
        return 0;
    return build_refuse(
        b, ERROR_CLUSTER_INVALID_NETWORK,
        "the Role of the network %.200s allows no floating IPs: `holdfast network set` changes it",
        n->name);
}

uint32_t build_check_address(struct building *b, const struct resource *r)
{
    const struct cluster *c = replica_cluster(b->api->config.replica);
    bool sets_network = find_property_in_command(b, "Network") != NULL;
    struct ip_address a;

    if (strcmp(r != NULL ? r->type : b->cmd.settings.type, ADDRESS_TYPE) != 0 ||
        cluster_network_count(c) == 0 ||
        (!sets_network && find_property_in_command(b, "Address") == NULL &&
         find_property_in_command(b, "Interface") == NULL))
        return 0;
    const char *name = get_property_after_change(b, r, "Network");
    const struct network *n = cluster_network_by_name(c, name);
    if (n == NULL && sets_network && name[0] != '\0')
        return build_refuse(b, ERROR_CLUSTER_NETWORK_NOT_FOUND,
                            "%.200s: `holdfast network list` has the names of all networks", name);
    /* The resource driver reports an invalid Address. */
    if (!ip_parse(get_property_after_change(b, r, "Address"), &a))
        return 0;
    if (n == NULL)
        n = network_containing_address(c, &a);
    if (n != NULL)
        return check_address_in_network(b, n, &a);
    if (get_property_after_change(b, r, "Interface")[0] == '\0')
        build_warn(
            b, arena_printf(&b->arena,
                            "%s is in no network of the cluster (`holdfast network list`): "
                            "it comes online only if you set Interface and give a prefix length",
                            ip_format(&a).text));
    return 0;
}
