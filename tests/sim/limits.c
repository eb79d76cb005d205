/* node/calls/server/limits.h without limits: simulated work takes no time, and connections no
 * room. */
#include "node/calls/server/limits.h"

#include "net/rpc/gate.h"

void limits_open(struct api *a)
{
    (void)a;
}

void limits_close(struct api *a)
{
    (void)a;
}

void limits_update_priority(struct connection *c)
{
    (void)c;
}

bool limits_refuse_call(const struct request *r)
{
    (void)r;
    return false;
}

bool limits_refuse_subscriber(const struct request *r)
{
    (void)r;
    return false;
}

void limits_defer_work_within_quota(struct rpc_request *r, void (*work)(void *data), void *data)
{
    (void)r;
    work(data);
}

void rpc_server_set_gate(struct rpc_server *s, struct rpc_gate *g)
{
    (void)s;
    (void)g;
}
