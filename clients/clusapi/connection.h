/* A connection to the cluster for one call at a time. If the connection breaks or its node cannot
 * serve, it reconnects to the same node or to another. Its client id and sequence number let the
 * cluster recognize a change that is sent again. One thread at a time. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_CONNECTION_H
#define HOLDFAST_CLIENTS_CLUSAPI_CONNECTION_H

#include <stdint.h>

#include "base/value.h"
#include "clients/clusapi/call_encode.h"
#include "clients/clusapi/route.h"
#include "net/client/client.h"

/* During a TLS handshake, Windows may try to download root certificates. If a firewall drops that
 * request, each new connection can be slow. So ClusAPI.dll waits longer for its first connection,
 * and adds the time that the last connection took to the timeout of the next. */
#ifdef _WIN32
enum { HANDSHAKE_MAY_BE_SLOW = true };
#else
enum { HANDSHAKE_MAY_BE_SLOW = false };
#endif

struct connection {
    struct route *route;    /* Borrowed, outlives the connection. */
    struct client *client;  /* NULL: not connected. */
    struct address address; /* The node connected to, or to be tried next. */
    bool refused;           /* The last connection_open() reached a node, which denied access. */
    uint64_t id;            /* Client id: random, never 0. */
    uint64_t seq;           /* Sequence number of the last change. */
};

void connection_init(struct connection *c, struct route *route, const struct address *first);
void connection_release(struct connection *c);

/* Connect to c->address, and learn the addresses of the other nodes from that node. */
[[nodiscard]] uint32_t connection_open(struct connection *c, unsigned timeout_ms);

/* Close the connection, and let the next call begin with another node. */
void connection_leave(struct connection *c);

/* Make an API call like session_call(), waiting at most `timeout_ms`. */
[[nodiscard]] uint32_t connection_call(struct connection *c, const struct call *call,
                                       unsigned timeout_ms, struct arena *a,
                                       const struct value **ret_result);

#endif
