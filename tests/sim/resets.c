/* Simulated machines have no TCP clients (node/services/resets/resets.h). */
#include "node/services/resets/resets.h"

#include <stdlib.h>

struct resets *resets_open(const struct resets_config *config)
{
    (void)config;
    return NULL;
}

void resets_close(struct resets *s)
{
    (void)s;
}

void resets_free(struct resets *s)
{
    (void)s;
}

void tcp_resets_on_applied_command(struct resets *s)
{
    (void)s;
}

void serve_peer_connection_list(struct resets *s, struct rpc_request *rpc,
                                const struct value *params)
{
    (void)s;
    (void)rpc;
    (void)params;
    abort(); /* No simulated node makes this call. */
}
