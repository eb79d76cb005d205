/* Reports what this node offers to guests, in attributes: its memory
 * (groupmgr/state/placement/guest_memory.h), and the state of the links that guests use on any node
 * (groupmgr/state/nodes/guest_links.h).
 *
 * It writes only where the state differs from what it finds, so a lost write is repeated. In a
 * cluster without guests it writes nothing, and runs no timer. Loop thread. */
#ifndef HOLDFAST_NODE_NETWORK_HOST_REPORT_H
#define HOLDFAST_NODE_NETWORK_HOST_REPORT_H

#include <stdint.h>
#include <uv.h>

struct host_report;

/* All pointers are borrowed until host_report_close(). */
struct host_report_config {
    uv_loop_t *loop;
    struct replica *replica;
    struct relay *relay;
    const struct adapters *adapters;
    uint32_t self;
};

struct host_report *host_report_open(const struct host_report_config *config);
void host_report_close(struct host_report *r);
void host_report_free(struct host_report *r); /* Call after the event loop has exited. */
/* Call this when commands were applied. `incarnation` is 0 until the node has joined. */
void host_report_on_state_change(struct host_report *r, uint64_t incarnation);

#endif
