/* POST /api/v1/rpc: forwards one call of docs/api/wire.md to the daemon, for ClusAPI.dll.
 *
 * The body is an API token and a request frame. The token is in no header, because WinHTTP sends
 * the headers before a program can check the server's key.
 *
 * Invariant: the gateway keeps nothing between requests, and changes no parameter. So `client`,
 * `seq` and `until_ms` make a change exactly-once across nodes, as on the cluster's port. Each call
 * goes over a connection that speaks for the token, so the daemon decides what it may do, and
 * closes a stream when the token is revoked. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_RPC_GATEWAY_H
#define HOLDFAST_CLIENTS_WEB_RPC_GATEWAY_H

#include "clients/web/http/http.h"

/* The callbacks of the route /api/v1/rpc: see clients/web/http/server.h. */
void rpc_gateway_authenticate(struct exchange *x, const struct bytes *body);
void rpc_gateway_handle(struct exchange *x);

#endif
