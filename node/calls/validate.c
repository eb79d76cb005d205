/* The calls of node/validate/validate.h and node/inventory/drift.h. */
#include "node/validate/validate.h"

#include "base/clock.h"
#include "net/msgpack.h"
#include "node/calls/handlers.h"

void serve_validate(const struct request *r)
{
    validate_cluster(r);
}

void serve_own_validate(const struct request *r)
{
    validate_node(r);
}

void serve_clock(const struct request *r)
{
    struct bytes result = BYTES_INIT;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &result);
    sink_map(&m.sink, 1);
    sink_kv_uint(&m.sink, "wall_ms", clock_wall_ms());
    rpc_reply(r->rpc, &result);
    bytes_release(&result);
}
