/* Runs the tracked checks of the groups that this node may own, and keeps the node's attributes
 * equal to their damped results (groupmgr/state/placement/tracked_check.h, damping.h).
 *
 * Each check has one lasting process (resources/tracked_check.h), so the daemon forks nothing for a
 * single check. An attribute is written when it differs from the result, so a lost write is
 * repeated, and a steady result adds nothing to the Raft log. Loop thread. */
#ifndef HOLDFAST_NODE_SERVICES_TRACKING_TRACKER_H
#define HOLDFAST_NODE_SERVICES_TRACKING_TRACKER_H

#include <stdint.h>
#include <uv.h>

struct relay;
struct replica;
struct tracker;

struct tracker_config { /* All pointers are borrowed. */
    uv_loop_t *loop;
    const char *monitor; /* The path of holdfast-monitor. */
    struct replica *replica;
    struct relay *relay;
    uint32_t self;
};

struct tracker *tracker_open(const struct tracker_config *config);
void tracker_close(struct tracker *t);
void tracker_free(struct tracker *t); /* Call after the event loop has exited. */
/* Call this when commands were applied. `incarnation` is 0 until the node has joined. */
void tracker_on_state_change(struct tracker *t, uint64_t incarnation);

#endif
