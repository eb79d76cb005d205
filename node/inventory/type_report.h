/* Tells the cluster which resource types this node has (COMMAND_NODE_TYPES), whenever the state
 * says otherwise than node/inventory/installed_types.h. So a restart adds nothing to the log, and a command that
 * was lost or overtaken is made good. Loop thread. */
#ifndef HOLDFAST_NODE_INVENTORY_TYPE_REPORT_H
#define HOLDFAST_NODE_INVENTORY_TYPE_REPORT_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

struct catalog;
struct installed;
struct relay;
struct replica;

struct catalog *catalog_open(uv_loop_t *loop, struct replica *replica, struct relay *relay,
                             uint32_t self);
void catalog_close(struct catalog *c);
void catalog_free(struct catalog *c); /* Once the loop has run. */

struct installed *catalog_installed(const struct catalog *c);
/* Call this when commands were applied, or this node's incarnation has changed. `incarnation` is 0
 * while the node has none. */
void catalog_on_state(struct catalog *c, uint64_t incarnation);
/* Call this when a monitor is ready. If it is too old to run drivers, this node has no type that
 * needs one, whatever is installed. */
void catalog_on_monitor(struct catalog *c, bool runs_drivers);
/* Look for types now. `done` is called exactly once, when the cluster knows what was found or
 * cannot be told it; maybe before this returns. */
void catalog_refresh(struct catalog *c, void (*done)(void *data), void *data);

#endif
