/* Reports which interfaces this node has (COMMAND_NODE_INTERFACES), whenever the cluster state
 * differs from the last scan (adapters.h). So a restart adds nothing to the log, and a command that
 * was lost or overtaken is repeated.
 *
 * A link that flaps must fill neither the log nor the kept events: after ten reports in a row, the
 * node makes one every 30 s. Loop thread. */
#ifndef HOLDFAST_NODE_NETWORK_INTERFACE_REPORT_H
#define HOLDFAST_NODE_NETWORK_INTERFACE_REPORT_H

#include <stdint.h>
#include <uv.h>

struct adapters;
struct neighbour_watch;
struct interface_report;
struct paths;
struct relay;
struct replica;

/* `own_address` is the node's cluster address, HOST:PORT. */
struct interface_report *interface_report_open(uv_loop_t *loop, struct replica *replica,
                                               struct relay *relay, uint32_t self,
                                               const char *own_address);
void interface_report_close(struct interface_report *r);
void interface_report_free(struct interface_report *r); /* Call after the event loop has exited. */
/* Call this when commands were applied. `incarnation` is 0 until the node has joined. */
void interface_report_on_state_change(struct interface_report *r, uint64_t incarnation);
/* Pass in the state of the network paths, once a second while there are several networks. */
void interface_report_on_paths_checked(struct interface_report *r, const struct paths *paths);
/* Return whether a floating IP runs here on an interface that receives no traffic, and the state
 * does not say so yet. Only this node can know that: see node/quorum/lease/lag_tracker.h. */
bool interface_report_has_unreported_outage(const struct interface_report *r);
/* Get the watcher of the adapters; borrowed. */
const struct adapters *interface_report_get_adapters(const struct interface_report *r);
struct neighbour_watch *
interface_report_get_neighbours(const struct interface_report *r); /* The result is borrowed. */

#endif
