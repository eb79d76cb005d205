/* Finds which processes of this node talk to each other, through Unix sockets and over TCP. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_SOCKETS_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_SOCKETS_H

#include "base/value.h"

/* A Unix socket that listens, or the client's end of a connection within this node. */
struct local_socket {
    uint64_t inode;
    bool is_listener;
    const char *endpoint; /* Where the server listens: a path, @NAME, or the number of a port. */
    const struct local_socket *next;
};

/* List the sockets in the arena. Those that the kernel does not reveal are left out. */
const struct local_socket *local_sockets_list(struct arena *a);

#endif
