/* Finds out whether a service could listen on its ports here. It binds none of them, because that
 * could disturb a start. Any thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_LOCAL_PORTS_H
#define HOLDFAST_RESOURCES_INSPECT_LOCAL_PORTS_H

#include "resources/inspect/description.h"

/* The listeners of this node, which are read once. A zeroed struct is valid. */
struct local_ports {
    bool has_read[2]; /* TCP, UDP. */
    struct bytes listeners;
};

/* Set the `state` of each port. What the kernel does not reveal counts as usable. */
void local_ports_inspect(struct local_ports *local, struct described_port *ports, uint32_t count);
void local_ports_release(struct local_ports *local);

/* Return whether the kernel may have chosen the port `number` at random. */
bool port_is_ephemeral(uint32_t number);
/* Return whether the numeric `address` stands for all addresses, or is one of IPv4's loopback. */
bool address_is_on_every_node(const char *address);

#endif
