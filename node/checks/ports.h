/* Finds ports that a resource's definition names, and that something else uses on this node. Only
 * binds sockets to numeric addresses, so it does not block. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_PORTS_H
#define HOLDFAST_NODE_CHECKS_PORTS_H

#include "groupmgr/groupmgr.h"

struct type;

struct port_conflict {
    const char *property; /* The property that names the port; NULL: there is no conflict. */
    uint16_t number;
    const struct resource *user; /* NULL: another program uses the port. */
    /* Groups that share a port may be kept on different nodes, and a health check may go through a
     * proxy that runs on every node. */
    bool may_be_meant;
};

/* Get the first port of the resource `r` (type `t`) that is in use on this node, `self`. */
struct port_conflict find_port_conflict(const struct cluster *c, uint32_t self,
                                        const struct resource *r, const struct type *t);

constexpr unsigned CLIENT_PORTS_MAX = 32;

/* Distinct TCP ports. A zeroed struct is empty. */
struct client_ports {
    uint16_t items[CLIENT_PORTS_MAX];
    unsigned count;
};

/* Add a port, unless the list has it or is full. */
void client_ports_add(struct client_ports *l, uint16_t port);
/* Get the ports that the definition of `r` names, and that a node's firewall must pass. The
 * published ports of a container are none: the engine's own rules pass those while it runs. */
struct client_ports list_client_ports(const struct resource *r);
/* Write an item {port, udp} for each port that a health check of `r` uses, or that it publishes. */
void write_defined_ports(const struct resource *r, struct sink *s);

/* Get the first floating IP of `g` that is Online; NULL: none. */
const struct resource *find_floating_ip(const struct group *g);
/* Get the working interface at which the clients of `g` would reach the node; NULL: none. */
const struct net_interface *client_interface(const struct cluster *c, const struct group *g,
                                             uint32_t node);

#endif
