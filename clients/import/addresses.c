/* Replaces the agents Route, IPsrcaddr and dnsupdate by Routes, Source and the type name, where
 * these mean the same. Each of them must need an IPaddr2 of its group. */
#include <arpa/inet.h>

#include "clients/import/private.h"
#include "resources/types/address/given.h"

/* A service of the provider heartbeat, with its parameters. */
struct agent_use {
    struct service *service;
    struct list parameters;
};

/* Return whether `s` runs `agent` with no other parameters than `known`. */
static bool use_read(struct import *im, struct service *s, const char *agent, const char *known,
                     struct agent_use *ret)
{
    struct cib_resource *r = s->primitive;

    if (r->clone != NULL || !name_equal(r->class, "ocf") || strcmp(r->provider, "heartbeat") != 0 ||
        strcmp(r->type, agent) != 0)
        return false;
    *ret = (struct agent_use){s, resource_settings(im, r, "instance_attributes")};
    EACH(setting, p, ret->parameters)
        if (!word_is(p->name, known))
            return false;
    return true;
}

static const char *parameter(const struct agent_use *use, const char *name, const char *fallback)
{
    EACH(setting, p, use->parameters)
        if (strcmp(p->name, name) == 0 && p->value[0] != '\0')
            return p->value;
    return fallback;
}

/* Get a table for a native type, with the settings of `s` that every type has. */
static struct value native_table(struct import *im, const struct service *s, const char *type)
{
    struct value table = TREE_MAP;

    table_set(im, &table, "type", type);
    for (uint32_t i = 0; i < s->table.len; i++)
        if (word_is(s->table.pairs[i].key.str, NEUTRAL_KEYS " Routes Source"))
            table_put(im, &table, s->table.pairs[i].key.str, s->table.pairs[i].value);
    return table;
}

static void set_unless_empty(struct import *im, struct value *table, const char *key,
                             const char *text)
{
    if (text[0] != '\0')
        table_set(im, table, key, text);
}

static void append(struct import *im, struct value *table, const char *key, const char *text)
{
    struct value old = tree_array_at(table, key), items = TREE_ARRAY;

    for (uint32_t i = 0; i < old.len; i++)
        texts_add(im, &items, old.items[i].str);
    texts_add(im, &items, text);
    table_put(im, table, key, items);
}

static bool is_valid(struct import *im, const struct value *table)
{
    return type_start_fault(type_find(value_text(table, "type")), table, im->arena) == NULL;
}

static bool subnet_has(struct import *im, const struct value *address_table, const char *host)
{
    struct given_address address = {0};
    uint8_t bytes[16];

    if (given_address_read(type_find("address"), address_table, im->arena, &address) != NULL ||
        address.prefix_len == 0 || inet_pton(address.family, host, bytes) != 1)
        return false;
    for (unsigned bit = 0; bit < address.prefix_len; bit++)
        if (((bytes[bit / 8] ^ address.bytes[bit / 8]) & 0x80 >> bit % 8) != 0)
            return false;
    return true;
}

/* Add a Route agent's route to an address, if it uses that address's interface. */
static bool add_route(struct import *im, const struct agent_use *route, struct value *table)
{
    const char *text = parameter(route, "destination", ""), *nic = value_text(table, "Interface");
    const char *gateway = parameter(route, "gateway", NULL), *id = parameter(route, "table", NULL);
    const char *source = parameter(route, "source", NULL), *device = parameter(route, "device", "");

    if (text[0] == '\0' || (device[0] != '\0' && nic[0] != '\0' && strcmp(device, nic) != 0) ||
        !((device[0] != '\0' && nic[0] != '\0') ||
          (gateway != NULL && subnet_has(im, table, gateway))))
        return false;
    /* Source would also reach the node's routes within a wider network, and the main table. */
    if (source != NULL && (strcmp(source, value_text(table, "Address")) != 0 || id != NULL ||
                           word_is(text, "default */0")))
        return false;
    if (source != NULL)
        append(im, table, "Source", text);
    text = gateway != NULL ? TEXT(im, "%s via %s", text, gateway) : text;
    append(im, table, "Routes", id != NULL ? TEXT(im, "%s table %s", text, id) : text);
    return true;
}

static void need(struct import *im, struct service *s, struct service *provider)
{
    import_spend(im, s->needs.count);
    EACH(service, p, s->needs)
        if (p == provider)
            return;
    list_add(im, &s->needs, provider);
}

/* Give the providers of `s` to its dependents. Returns false if those would be too many. */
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
                need(im, other, p);
            else
                EACH(service, inherited, s->needs)
                    need(im, other, inherited);
        }
    }
    s->group->services = kept;
    return true;
}

/* With both nic and cidr_netmask, an IPaddr2 may be the node's only address in its subnet. The type
 * address takes such an address for the machine's own, and would refuse to adopt it. */
static bool may_run_alone(const struct agent_use *address)
{
    return address->service->running != 0 && parameter(address, "nic", NULL) != NULL &&
           parameter(address, "cidr_netmask", NULL) != NULL;
}

static bool fold_into(struct import *im, struct service *s, const struct agent_use *address)
{
    struct value table = native_table(im, address->service, "address");
    const char *ip = parameter(address, "ip", "");
    struct agent_use use;

    table_set(im, &table, "Address", ip);
    set_unless_empty(im, &table, "SubnetMask", parameter(address, "cidr_netmask", ""));
    set_unless_empty(im, &table, "Interface", parameter(address, "nic", ""));
    if (use_read(im, s, "IPsrcaddr", "ipaddress cidr_netmask destination", &use) &&
        strcmp(parameter(&use, "ipaddress", ""), ip) == 0)
        append(im, &table, "Source", parameter(&use, "destination", "default"));
    else if (!use_read(im, s, "Route", "destination device gateway source table family", &use) ||
             !add_route(im, &use, &table))
        return false;
    if (s->is_stopped != address->service->is_stopped || s->utilization.count > 0 ||
        may_run_alone(address) || !is_valid(im, &table) || !remove_service(im, s))
        return false;
    address->service->table = table;
    report(im, s->primitive->xml, FATE_CHANGED,
           "%s is now a property of %s, which has the type address; it starts and stops with that",
           s->name, address->service->name);
    return true;
}

static bool make_name(struct import *im, struct service *s, const struct agent_use *address)
{
    struct value table = native_table(im, s, "name");
    struct agent_use use;
    uint32_t ttl_ms = 0;

    if (!use_read(im, s, "dnsupdate", "hostname type ip ttl keyfile server serverport", &use))
        return false;
    const char *key = parameter(&use, "keyfile", ""), *server = parameter(&use, "server", NULL);

    /* A key that consists of a pair of files, such as Kname.+157+1.key, is not one secret. */
    if (strcmp(parameter(&use, "ip", ""), parameter(address, "ip", "-")) != 0 ||
        strcmp(parameter(&use, "type", "A"), "A") != 0 || strchr(key, '+') != NULL ||
        (key[0] != '\0' && key[0] != '/') || parameter(&use, "hostname", NULL) == NULL ||
        !interval_parse(parameter(&use, "ttl", "300"), &ttl_ms))
        return false;
    table_set(im, &table, "DnsName", parameter(&use, "hostname", ""));
    table_put(im, &table, "HostRecordTTL", tree_number(ttl_ms / 1000));
    if (server != NULL)
        append(im, &table, "DnsServers",
               TEXT(im, strchr(server, ':') != NULL ? "[%s]:%s" : "%s:%s", server,
                    parameter(&use, "serverport", "53")));
    if (key[0] != '\0')
        append(im, &table, "Secrets", TEXT(im, "key=file:%s", key));
    EACH(service, p, s->needs) /* The name would register each of these, too. */
        if (p != address->service && word_is(p->primitive->type, "IPaddr IPaddr2 IPv6addr"))
            return false;
    if (s->needs.count == PROVIDERS_MAX || !is_valid(im, &table))
        return false;
    need(im, s, address->service);
    s->table = table;
    report(im, s->primitive->xml, FATE_CHANGED,
           "%s has the type name: it also deletes the name's other A and AAAA records, and only "
           "warns if an update fails",
           s->name);
    return true;
}

void addresses_simplify(struct import *im)
{
    struct agent_use address;

    EACH(service, s, im->services) {
        if (s->is_left_out || !word_is(s->primitive->type, "Route IPsrcaddr dnsupdate"))
            continue;
        const struct list members = s->group->services;
        bool is_done = false;

        import_spend(im, members.count);
        EACH(service, a, members)
            is_done = is_done || (use_read(im, a, "IPaddr2", "ip cidr_netmask nic", &address) &&
                                  service_needs(im, s, a) &&
                                  (fold_into(im, s, &address) || make_name(im, s, &address)));
    }
}
