/* Finds out whether a firewall filters a TCP port of another node. A port on which nothing listens
 * answers with a reset. A filtered port answers with an ICMP error, or not at all. Never blocks. */
#ifndef HOLDFAST_NODE_CHECKS_PORT_PROBE_H
#define HOLDFAST_NODE_CHECKS_PORT_PROBE_H

#include "groupmgr/groupmgr.h"

enum port_state {
    PORT_UNKNOWN, /* The probe has failed on this node, or the other node is unreachable. */
    PORT_SILENT,  /* The peer has not answered yet. */
    PORT_REJECTED,
    PORT_CLOSED,
    PORT_OPEN,
};

struct port_probe {
    uint16_t port;
    enum port_state state;
    int fd; /* Open only while the state is PORT_SILENT. */
};

struct port_probe port_probe_open(const struct ip_address *to, uint16_t port);
/* Update the state. A connection that has been made is closed at once, without any data. */
void port_probe_poll(struct port_probe *p);
void port_probe_close(struct port_probe *p);

#endif
