/* The paths to one node that has several addresses, and the choice of one for connections.
 *
 * A path works if a probe, a TCP connection that is closed at once, gets through. That is true also
 * where a firewall passes only one of TCP and UDP. While datagrams are answered on a path, it is
 * probed only twice a minute.
 *
 * Invariant: the route leaves a path only for one that has answered a probe since the first path
 * stopped answering. So a dead node, a stalled loop or the loss of all networks closes no
 * connection. The route does not return while its path works. Loop thread. */
#ifndef HOLDFAST_NODE_PEERS_PATHS_ROUTE_H
#define HOLDFAST_NODE_PEERS_PATHS_ROUTE_H

#include <uv.h>

#include "node/host/config/config.h"
#include "node/peers/node_addresses.h"

struct peers;
struct route;

struct route_config {
    uv_loop_t *loop;
    struct peers *peers;
    const struct config_timing *timing;
    /* Called when connections to node `id` must be reopened at the address `to`. `from` is the
     * address that has stopped answering; NULL if there is another reason. */
    void (*moved)(uint32_t id, const char *from, const char *to, void *data);
    void *data;
};

/* Create the route to node `id`. `config` is borrowed. */
struct route *route_open(const struct route_config *config, uint32_t id);
void route_close(struct route *r); /* `r` is freed in a later loop iteration. */

/* Set the addresses (at least one) of a route's node. Call this after opening, and once a second.
 * If `is_watched`, the route probes its paths periodically; otherwise only on demand. */
void route_update(struct route *r, const char *configured, const struct node_addresses *all,
                  bool is_watched);
void route_schedule_probe(struct route *r);
/* Get HOST:PORT for a new connection, borrowed until control returns to the loop. */
const char *route_get_connect_address(struct route *r, const char *configured);

enum path_verdict {
    PATH_UNUSED,  /* There is no such path, or it is not watched. */
    PATH_UNKNOWN, /* Not probed yet, or the node answers on no path. */
    PATH_WORKS,
    PATH_FAILS, /* The node answers only on other paths. */
};
/* Get the result of the last probe of `host`; NULL stands for the configured address. */
enum path_verdict route_get_path_status(const struct route *r, const char *host);

#endif
