/* A call as its handler sees it: who asks, with which parameters, and where the answer goes. */
#ifndef HOLDFAST_NODE_SERVER_REQUEST_H
#define HOLDFAST_NODE_SERVER_REQUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "base/value.h"
#include "groupmgr/access.h"
#include "net/rpc/rpc.h"

struct api;

/* The identity of a connection's client or peer. */
struct caller {
    /* The caller, as the connection proves it. Its pointers are borrowed from the connection. */
    struct author author;
    const char *address;        /* For the log; never NULL. Borrowed from the connection. */
    const struct tls_peer *tls; /* NULL: the connection is plain. */
    bool is_node;               /* The caller's peer.hello was accepted, */
    uint32_t node_id;  /* with this node id, */
    uint32_t lease_ms; /* the lease_ms of its configuration file, */
    uint32_t level;    /* and the highest functional level that it knows; 0: not sent. */
    uint64_t service_of; /* The resource that its process belongs to: service_caller.h; or 0. */
};

/* A call. If the answer comes later, only `api` and `rpc` may be kept after the handler returns. */
struct request {
    struct api *api;
    const struct method *method;
    struct caller *caller;
    const struct value *params; /* A map or nil, checked against the table (calls.h). */
    /* To be answered exactly once with rpc_reply() or rpc_reply_error(); NULL: a notification,
     * which has no answer. */
    struct rpc_request *rpc;
};

#endif
