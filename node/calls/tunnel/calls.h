/* The daemon's part in the tunnels of live migration: see calls.c. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_TUNNEL_CALLS_H
#define HOLDFAST_NODE_CALLS_TUNNEL_CALLS_H

struct api;
struct request;

void serve_guest_tunnel(const struct request *r);        /* guest.tunnel */
void serve_peer_tunnel(const struct request *r);         /* peer.tunnel */
void serve_peer_tunnel_connect(const struct request *r); /* peer.tunnel_connect */

/* Forget the tunnels that were granted, and not yet connected. */
void tunnel_grants_free(struct api *a);

#endif
