/* Lets a service lock and unlock its own resource without any permission. The kernel names the
 * process at the other end of the Unix socket, and a thread finds out whether that process belongs
 * to the resource. The proof lasts for the connection. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_SERVICE_CALLER_H
#define HOLDFAST_NODE_CALLS_SERVER_SERVICE_CALLER_H

#include "groupmgr/state/objects.h"
#include "node/calls/server/request.h"
#include "node/calls/server/work_queue.h"

enum { SERVICE_BUDGETS = 1024 };

struct service_callers { /* A zeroed struct is valid. */
    struct work_queue queue;
    unsigned waiting; /* Calls in `queue`. */
    /* Rate limit for lock calls: each call advances this time. Indexed by resource id modulo the
     * size. */
    uint64_t spent_ms[SERVICE_BUDGETS];
};

bool service_may_call_method(const struct method *m);
/* Take over `r` and return true if it may be a service's lock call for its own resource. The call
 * is then refused, or passed to dispatch_deferred_request() once the calling process is identified.
 */
bool service_caller_verify(const struct request *r);
/* Get the resource that `r` locks or unlocks, if the calling process is proved to belong to that
 * resource; else NULL. For a resource of a group set, get the copy on this node. */
const struct resource *find_calling_service_resource(const struct request *r);
/* Answer `r` with RPC_S_SERVER_TOO_BUSY, and return true, if its service calls too often. */
bool service_caller_refuse_flood(const struct request *r);

#endif
