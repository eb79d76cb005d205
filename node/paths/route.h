/* The paths to one node that has several addresses, and the choice of one for connections.
 *
 * A path works if a probe, a TCP connection that is closed at once, gets through. That is true also
 * where a firewall passes only one of TCP and UDP. While datagrams are answered on a path, it is
 * probed only twice a minute.
 *
 * Invariant: the route leaves a path only for one that has answered a probe since the first path
 * stopped answering. So a dead node, a stalled loop or the loss of all networks closes no
 * connection. The route does not return while its path works. Loop thread. */
#ifndef HOLDFAST_NODE_PATHS_ROUTE_H
#define HOLDFAST_NODE_PATHS_ROUTE_H

#include <uv.h>

#include "node/config/config.h"
#include "node/peers/node_addresses.h"

struct peers;
struct route;

struct route_config {
    uv_loop_t *loop;
    struct peers *peers;
    const struct config_timing *timing;
    /* Connections to node `id` are to be made again, at `to`. `from` has stopped answering; it is
     * NULL if there is another reason. */
    void (*moved)(uint32_t id, const char *from, const char *to, void *data);
    void *data;
};

/* `config` is borrowed. */
struct route *route_open(const struct route_config *config, uint32_t id);
void route_close(struct route *r); /* It is freed once the loop has run. */

/* Set the node's addresses, at least one, after opening and once a second. A route that
 * `is_watched` notices a dead path without being asked; the others cost nothing. */
void route_update(struct route *r, const char *configured, const struct node_addresses *all,
                  bool is_watched);
/* Probe the path in use soon. */
void route_check(struct route *r);
/* Get HOST:PORT for a new connection, borrowed until control returns to the loop. */
const char *route_dial_address(struct route *r, const char *configured);

enum path_verdict {
    PATH_UNUSED,  /* There is no such path, or it is not watched. */
    PATH_UNKNOWN, /* Not probed yet, or the node answers nowhere. */
    PATH_WORKS,
    PATH_FAILS, /* The node answers only on other paths. */
};
/* Get the result of the last probe of `host`; NULL stands for the configured address. */
enum path_verdict route_verdict(const struct route *r, const char *host);

#endif
