/* Simulated guests migrate without tunnels (node/calls/tunnel/calls.h), so no node makes these
 * calls. */
#include "node/calls/tunnel/calls.h"

#include <stdlib.h>

void serve_guest_tunnel(const struct request *r)
{
    (void)r;
    abort();
}

void serve_peer_tunnel(const struct request *r)
{
    (void)r;
    abort();
}

void serve_peer_tunnel_connect(const struct request *r)
{
    (void)r;
    abort();
}

void tunnel_grants_free(struct api *a)
{
    (void)a;
}
