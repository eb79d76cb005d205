#include "node/checks/ports.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/format/probe_parse.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/resources/sets.h"
#include "net/address.h"
#include "net/socket.h"
#include "node/checks/standby_check.h"
#include "node/services/executor/stop_timeouts.h"
#include "resources/schema/given_container.h"

enum { PORTS_MAX = 32 }; /* Ports checked per resource; bounds the work for a range. */

struct port {
    const char *property, *host;
    uint16_t number;
    bool is_udp;
};

struct ports {
    struct port items[PORTS_MAX];
    unsigned count;
};

static void add_port(struct ports *l, struct port port)
{
    if (l->count < PORTS_MAX)
        l->items[l->count++] = port;
}

/* Tell a health check of a local port from one that watches a server on another machine. */
static bool host_is_loopback_or_group_ip(const struct group *g, const char *host)
{
    struct address address = {.is_unix = false};

    for (unsigned i = 0; i < g->resource_count; i++) {
        const char *floating = resource_text_property(g->resources[i], "Address");

        if (strcspn(floating, "/") == strlen(host) && strncmp(floating, host, strlen(host)) == 0)
            return true;
    }
    snprintf(address.host, sizeof address.host, "%s", host);
    return address_is_loopback(&address);
}

/* A value that is only a port may be stored as a number. */
static const char *property_as_text(const struct resource *r, const char *name, struct arena *a)
{
    for (unsigned i = 0; i < r->property_count; i++)
        if (name_equal(r->properties[i].name, name) && r->properties[i].type == PROPERTY_DWORD)
            return arena_printf(a, "%u", (unsigned)r->properties[i].dword);
    return resource_text_property(r, name);
}

static void find_health_check_ports(const struct resource *r, struct arena *a, struct ports *l)
{
    static const char *const names[] = {"ReadyTcp", "CheckTcp", "ReadyHttp", "CheckHttp"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const char *text = property_as_text(r, names[i], a);
        bool is_tcp = strstr(names[i], "Tcp") != NULL;
        struct probe p;

        if (text[0] != '\0' && (is_tcp ? probe_parse_tcp : probe_parse_http)(text, a, &p) == NULL &&
            host_is_loopback_or_group_ip(r->group, p.host))
            add_port(l, (struct port){names[i],
                                      strcmp(p.host, "localhost") == 0 ? "127.0.0.1" : p.host,
                                      (uint16_t)strtoul(p.port, NULL, 10), false});
    }
}

static struct ports list_resource_ports(const struct resource *r, const struct type *t,
                                        struct arena *a)
{
    struct ports l = {.count = 0};
    struct given_ports p;

    /* Skip a promotion resource: unpromoted clone instances use the port that it checks, too. */
    if (t == NULL || t->family != NULL || name_equal(t->alias, "promotion"))
        return l;
    find_health_check_ports(r, a, &l);
    if (type_find_property(t, "Ports") == NULL || type_find_property(t, "Image") == NULL)
        return l;
    const struct value properties = make_property_map(NULL, r, a);
    for (const char **item = type_get_strings(t, &properties, "Ports", a); *item != NULL; item++)
        for (unsigned i = 0, count = given_parse_ports(*item, a, &p) == NULL ? p.count : 0;
             i < count; i++)
            add_port(&l, (struct port){"Ports", p.address[0] != '\0' ? p.address : "0.0.0.0",
                                       (uint16_t)(p.outside + i), strcmp(p.protocol, "udp") == 0});
    return l;
}

void client_ports_add(struct client_ports *l, uint16_t port)
{
    for (unsigned i = 0; i < l->count; i++)
        if (l->items[i] == port)
            return;
    if (l->count < CLIENT_PORTS_MAX)
        l->items[l->count++] = port;
}

struct client_ports list_client_ports(const struct resource *r)
{
    const struct type *t = type_find(r->type);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct ports l = list_resource_ports(r, t, &a);
    struct client_ports found = {};

    if (t != NULL && t->is_container && strcmp(resource_text_property(r, "Network"), "host") != 0)
        return found;
    for (unsigned i = 0; i < l.count; i++)
        if (!l.items[i].is_udp)
            client_ports_add(&found, l.items[i].number);
    return found;
}

void write_defined_ports(const struct resource *r, struct sink *s)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const struct ports l = list_resource_ports(r, type_find(r->type), &a);

    for (unsigned i = 0; i < l.count; i++) {
        sink_map(s, 2);
        sink_kv_uint(s, "port", l.items[i].number);
        sink_kv_bool(s, "udp", l.items[i].is_udp);
    }
}

const struct resource *find_floating_ip(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (name_equal(g->resources[i]->type, ADDRESS_TYPE) &&
            g->resources[i]->state == RESOURCE_ONLINE)
            return g->resources[i];
    return NULL;
}

const struct net_interface *client_interface(const struct cluster *c, const struct group *g,
                                             uint32_t node)
{
    const struct resource *ip = find_floating_ip(g);
    const struct node *n = cluster_node(c, node);
    const struct net_interface *found = ip != NULL && n != NULL ? resource_interface(ip, n) : NULL;

    for (unsigned i = 0; ip == NULL && n != NULL && i < n->interface_count; i++)
        if (n->interfaces[i]->facts.carries_cluster)
            found = n->interfaces[i];
    return found != NULL && found->state == INTERFACE_UP ? found : NULL;
}

static bool port_is_in_use(const struct port *p)
{
    struct addrinfo *at = socket_literal(p->host, p->number);
    int on = 1;

    if (at == NULL)
        return false;
    int fd = socket(at->ai_family, (p->is_udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, 0);
    if (fd >= 0 && !p->is_udp) /* Sockets in TIME_WAIT must not count as in use. */
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (fd >= 0) /* Bind even to a floating IP that is not on this node yet. */
        setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
    bool is_used = fd >= 0 && bind(fd, at->ai_addr, at->ai_addrlen) != 0 && errno == EADDRINUSE;
    if (fd >= 0)
        close(fd);
    freeaddrinfo(at);
    return is_used;
}

/* Nodes with loopback addresses run on one machine, and so share its ports. */
static bool resource_runs_on_this_machine(const struct cluster *c, uint32_t self,
                                          const struct resource *r)
{
    const struct node *owner = cluster_node(c, r->group->owner);
    struct address at;

    return owner != NULL && resource_is_active_on_node(r, owner->id) &&
           (owner->id == self ||
            (address_parse(owner->address, 0, &at) == 0 && address_is_loopback(&at)));
}

static const struct resource *find_resource_using_port(const struct cluster *c, uint32_t self,
                                                       const struct port *p, struct arena *a)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];

            if (!resource_runs_on_this_machine(c, self, r))
                continue;
            const struct ports l = list_resource_ports(r, type_find(r->type), a);
            for (unsigned k = 0; k < l.count; k++)
                if (l.items[k].number == p->number && l.items[k].is_udp == p->is_udp)
                    return r;
        }
    }
    return NULL;
}

struct port_conflict find_port_conflict(const struct cluster *c, uint32_t self,
                                        const struct resource *r, const struct type *t)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct ports l = list_resource_ports(r, t, &a);
    const struct port *p = l.items,
                      *end = p + (resource_runs_on_this_machine(c, self, r) ? 0 : l.count);
    struct port_conflict found = {0};

    while (p < end && !port_is_in_use(p))
        p++;
    const struct resource *user = p < end ? find_resource_using_port(c, self, p, &a) : NULL;

    if (p < end && (user == NULL || resource_definition(user) != resource_definition(r)))
        found = (struct port_conflict){p->property, p->number, user,
                                       user != NULL || strncmp(p->property, "Check", 5) == 0};
    return found;
}
