/* Asks the kernel to connect a DRBD 8.4 resource, through generic netlink. `drbdsetup connect`
 * would have the secret on its command line, where each local user can read it. Blocks. */
#ifndef HOLDFAST_RESOURCES_MIRROR_CONNECT_REQUEST_H
#define HOLDFAST_RESOURCES_MIRROR_CONNECT_REQUEST_H

#include "base/value.h"

struct connect_request {
    const char *resource;
    const char *own_ip, *peer_ip;
    uint16_t port;
    const char *secret;
    bool discards_own_data; /* This copy gives up its writes if DRBD finds a split brain. */
};

/* Returns null, or why the request has failed. The connection comes about later. */
const char *connect_request_send(const struct connect_request *request, struct arena *a);

#endif
