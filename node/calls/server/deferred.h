/* A call that is served later, after its handler has returned. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_DEFERRED_H
#define HOLDFAST_NODE_CALLS_SERVER_DEFERRED_H

#include "node/calls/server/request.h"

/* The request has copies of its parameters and of its caller, so that a change keeps its author
 * even if the connection has closed. The copy of the caller has no `tls`. */
struct deferred {
    struct request request;
    struct caller caller;
    struct arena arena;    /* Memory for the call's handler, until deferred_free(). */
    struct deferred *next; /* For the handler's list of deferred calls. */
};

struct deferred *deferred_new(const struct request *r);
void deferred_free(struct deferred *h);

#endif
