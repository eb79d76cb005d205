/* Several networks between the nodes (docs/reference/networks.md): keeps a route (route.h) to each
 * node that has further addresses (address_book.h), and moves the connections along with it.
 *
 * A node watches its routes to the voters, and the leader all of them, so the cost is linear in the
 * nodes. Another route is checked when it is dialled, when a watched one moves, and when an
 * interface of its node fails. Without ClusterNetworks nothing runs here. Loop thread. */
#ifndef HOLDFAST_NODE_PEERS_PATHS_PATHS_H
#define HOLDFAST_NODE_PEERS_PATHS_PATHS_H

#include "node/peers/paths/address_book.h"
#include "node/peers/paths/route.h"

struct consensus;
struct paths;
struct replica;

struct paths_config {
    uv_loop_t *loop;
    const struct config_timing *timing;
    struct address_book *book;
    struct replica *replica;
    struct peers *peers;
    uint32_t self;
    const char *(*address_of)(uint32_t id, void *data); /* Gets a node's configured address. */
    void (*addresses_changed)(void *data);
    void (*looked)(void *data); /* Called once a second, after the routes are updated. */
    void *data;
};

struct paths *paths_open(const struct paths_config *config);
void paths_start(struct paths *p, struct consensus *consensus);
void paths_close(struct paths *p);
void paths_free(struct paths *p); /* Call after the event loop has exited. */
/* Update the routes soon. Call this when commands were applied. */
void paths_on_state_changed(struct paths *p);

/* Get the HOST:PORT at which to connect to node `id` now, on a network that works. */
const char *paths_get_connect_address(struct paths *p, uint32_t id);
enum path_verdict paths_get_interface_status(const struct paths *p, const struct net_interface *to);

#endif
