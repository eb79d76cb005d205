/* Replaces the agents Route, IPsrcaddr and dnsupdate by the properties Routes and Source and the
 * resource type `name`, where equivalent. Each agent must depend on an IPaddr2 of its group. */
#include <arpa/inet.h>

#include "clients/definition/import/private.h"
#include "resources/schema/given_address.h"

/* A resource with an ocf:heartbeat agent, and the agent's parameters. */
struct agent_use {
    struct service *service;
    struct list parameters;
};

/* Read a resource's parameters if it uses `agent`, and only parameters listed in `known`. */
static bool match_agent_params(struct import *im, struct service *s, const char *agent,
                               const char *known, struct agent_use *ret)
{
    struct cib_resource *r = s->primitive;

    if (r->clone != NULL || !name_equal(r->class, "ocf") || strcmp(r->provider, "heartbeat") != 0 ||
        strcmp(r->type, agent) != 0)
        return false;
    *ret = (struct agent_use){s, gather_nvpairs(im, r, "instance_attributes")};
    EACH(setting, p, ret->parameters)
        if (!word_in(p->name, known))
            return false;
    return true;
}

static const char *agent_param(const struct agent_use *use, const char *name, const char *fallback)
{
    EACH(setting, p, use->parameters)
        if (strcmp(p->name, name) == 0 && p->value[0] != '\0')
            return p->value;
    return fallback;
}

/* Start a definition table for a built-in `type`, with the settings of `s` that suit any type. */
static struct value make_builtin_type_table(struct import *im, const struct service *s,
                                            const char *type)
{
    struct value table = TREE_MAP;

    table_set(im, &table, "type", type);
    for (uint32_t i = 0; i < s->table.len; i++)
        if (word_in(s->table.pairs[i].key.str, NEUTRAL_KEYS " Routes Source"))
            table_put(im, &table, s->table.pairs[i].key.str, s->table.pairs[i].value);
    return table;
}

static void set_unless_empty(struct import *im, struct value *table, const char *key,
                             const char *text)
{
    if (text[0] != '\0')
        table_set(im, table, key, text);
}

static void append_to_property(struct import *im, struct value *table, const char *key,
                               const char *text)
{
    struct value old = tree_array_at(table, key), items = TREE_ARRAY;

    for (uint32_t i = 0; i < old.len; i++)
        add_unique(im, &items, old.items[i].str);
    add_unique(im, &items, text);
    table_put(im, table, key, items);
}

static bool type_accepts_properties(struct import *im, const struct value *table)
{
    return type_start_fault(type_find(value_text(table, "type")), table, im->arena) == NULL;
}

static bool subnet_has_host(struct import *im, const struct value *address_table, const char *host)
{
    struct given_address address = {0};
    uint8_t bytes[16];

    if (given_parse_address(type_find("address"), address_table, im->arena, &address) != NULL ||
        address.prefix_len == 0 || inet_pton(address.family, host, bytes) != 1)
        return false;
    for (unsigned bit = 0; bit < address.prefix_len; bit++)
        if (((bytes[bit / 8] ^ address.bytes[bit / 8]) & 0x80 >> bit % 8) != 0)
            return false;
    return true;
}

/* Add a Route agent's route to an IP address resource, if the route uses the same interface. */
static bool add_route(struct import *im, const struct agent_use *route, struct value *table)
{
    const char *text = agent_param(route, "destination", ""), *nic = value_text(table, "Interface");
    const char *gateway = agent_param(route, "gateway", NULL),
               *id = agent_param(route, "table", NULL);
    const char *source = agent_param(route, "source", NULL),
               *device = agent_param(route, "device", "");

    if (text[0] == '\0' || (device[0] != '\0' && nic[0] != '\0' && strcmp(device, nic) != 0) ||
        !((device[0] != '\0' && nic[0] != '\0') ||
          (gateway != NULL && subnet_has_host(im, table, gateway))))
        return false;
    /* Keep the agent if the property Source would also affect other routes or the main table. */
    if (source != NULL && (strcmp(source, value_text(table, "Address")) != 0 || id != NULL ||
                           word_in(text, "default */0")))
        return false;
    if (source != NULL)
        append_to_property(im, table, "Source", text);
    text = gateway != NULL ? TEXT(im, "%s via %s", text, gateway) : text;
    append_to_property(im, table, "Routes", id != NULL ? TEXT(im, "%s table %s", text, id) : text);
    return true;
}

static void add_provider(struct import *im, struct service *s, struct service *provider)
{
    import_count_work(im, s->needs.count);
    EACH(service, p, s->needs)
        if (p == provider)
            return;
    list_add(im, &s->needs, provider);
}

/* Remove a resource; its dependents inherit its dependencies. False if that exceeds their limit. */
static bool remove_service(struct import *im, struct service *s)
{
    struct list kept = {0};

    EACH(service, other, s->group->services)
        if (other->needs.count + s->needs.count > PROVIDERS_MAX)
            return false;
    EACH(service, other, s->group->services) {
        const struct list former = other->needs;

        if (other == s)
            continue;
        list_add(im, &kept, other);
        other->needs = (struct list){0};
        EACH(service, p, former) {
            if (p != s)
                add_provider(im, other, p);
            else
                EACH(service, inherited, s->needs)
                    add_provider(im, other, inherited);
        }
    }
    s->group->services = kept;
    return true;
}

/* With both nic and cidr_netmask, an IPaddr2 may be the node's only address in its subnet. The type
 * `address` takes such an address for the machine's own, and would refuse to adopt it. */
static bool address_may_be_only_one_in_subnet(const struct agent_use *address)
{
    return address->service->running != 0 && agent_param(address, "nic", NULL) != NULL &&
           agent_param(address, "cidr_netmask", NULL) != NULL;
}

static bool merge_agent_into_address(struct import *im, struct service *s,
                                     const struct agent_use *address)
{
    struct value table = make_builtin_type_table(im, address->service, "address");
    const char *ip = agent_param(address, "ip", "");
    struct agent_use use;

    table_set(im, &table, "Address", ip);
    set_unless_empty(im, &table, "SubnetMask", agent_param(address, "cidr_netmask", ""));
    set_unless_empty(im, &table, "Interface", agent_param(address, "nic", ""));
    if (match_agent_params(im, s, "IPsrcaddr", "ipaddress cidr_netmask destination", &use) &&
        strcmp(agent_param(&use, "ipaddress", ""), ip) == 0)
        append_to_property(im, &table, "Source", agent_param(&use, "destination", "default"));
    else if (!match_agent_params(im, s, "Route", "destination device gateway source table family",
                                 &use) ||
             !add_route(im, &use, &table))
        return false;
    if (s->is_stopped != address->service->is_stopped || s->utilization.count > 0 ||
        address_may_be_only_one_in_subnet(address) || !type_accepts_properties(im, &table) ||
        !remove_service(im, s))
        return false;
    address->service->table = table;
    report(im, s->primitive->xml, FATE_CHANGED,
           "%s is now a property of %s, which has the type address; both start and stop together",
           s->name, address->service->name);
    return true;
}

static bool convert_to_dns_name(struct import *im, struct service *s,
                                const struct agent_use *address)
{
    struct value table = make_builtin_type_table(im, s, "name");
    struct agent_use use;
    uint32_t ttl_ms = 0;

    if (!match_agent_params(im, s, "dnsupdate", "hostname type ip ttl keyfile server serverport",
                            &use))
        return false;
    const char *key = agent_param(&use, "keyfile", ""), *server = agent_param(&use, "server", NULL);

    /* The property Secrets cannot hold a DNS key made of two files, such as Kname.+157+1.key. */
    if (strcmp(agent_param(&use, "ip", ""), agent_param(address, "ip", "-")) != 0 ||
        strcmp(agent_param(&use, "type", "A"), "A") != 0 || strchr(key, '+') != NULL ||
        (key[0] != '\0' && key[0] != '/') || agent_param(&use, "hostname", NULL) == NULL ||
        !interval_parse(agent_param(&use, "ttl", "300"), &ttl_ms))
        return false;
    table_set(im, &table, "DnsName", agent_param(&use, "hostname", ""));
    table_put(im, &table, "HostRecordTTL", tree_number(ttl_ms / 1000));
    if (server != NULL)
        append_to_property(im, &table, "DnsServers",
                           TEXT(im, strchr(server, ':') != NULL ? "[%s]:%s" : "%s:%s", server,
                                agent_param(&use, "serverport", "53")));
    if (key[0] != '\0')
        append_to_property(im, &table, "Secrets", TEXT(im, "key=file:%s", key));
    EACH(service, p, s->needs) /* A `name` resource would register every address it depends on. */
        if (p != address->service && word_in(p->primitive->type, "IPaddr IPaddr2 IPv6addr"))
            return false;
    if (s->needs.count == PROVIDERS_MAX || !type_accepts_properties(im, &table))
        return false;
    add_provider(im, s, address->service);
    s->table = table;
    report(im, s->primitive->xml, FATE_CHANGED,
           "%s has the type name: it also deletes the name's other A and AAAA records, and only "
           "warns if an update fails",
           s->name);
    return true;
}

void replace_route_and_dns_agents(struct import *im)
{
    struct agent_use address;

    EACH(service, s, im->services) {
        if (s->is_left_out || !word_in(s->primitive->type, "Route IPsrcaddr dnsupdate"))
            continue;
        const struct list members = s->group->services;
        bool is_done = false;

        import_count_work(im, members.count);
        EACH(service, a, members)
            is_done =
                is_done || (match_agent_params(im, a, "IPaddr2", "ip cidr_netmask nic", &address) &&
                            service_depends_on(im, s, a) &&
                            (merge_agent_into_address(im, s, &address) ||
                             convert_to_dns_name(im, s, &address)));
    }
}
