/* A call that is served later, after its handler has returned. Loop thread. */
#ifndef HOLDFAST_NODE_SERVER_DEFERRED_H
#define HOLDFAST_NODE_SERVER_DEFERRED_H

#include "node/server/request.h"

/* The request has copies of its parameters and of its caller, so that a change keeps its author
 * even if the connection has ended. The copy of the caller has no `tls`. */
struct held {
    struct request request;
    struct caller caller;
    struct arena arena; /* Free for other use until held_free(). */
    struct held *next;  /* For its holder. */
};

struct held *held_new(const struct request *r);
void held_free(struct held *h);

#endif
