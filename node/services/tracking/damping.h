/* Turns the single results of a tracked check into the result that a node reports. Pure.
 *
 * The owner reports a failure after TrackFailures in a row. Any other node reports its first one.
 * When something fails that all nodes need, they are therefore out of the question before the owner
 * gives up, and the group does not go from node to node.
 *
 * A node passes again after TrackPasses in a row. If it keeps failing soon after that, it also has
 * to pass for a time that doubles, but only while another node passes: damping must not keep a
 * service down. */
#ifndef HOLDFAST_NODE_SERVICES_TRACKING_DAMPING_H
#define HOLDFAST_NODE_SERVICES_TRACKING_DAMPING_H

#include "groupmgr/state/placement/tracked_check.h"

enum {
    DAMPING_HOLD_MS_MIN = 5000,
    DAMPING_HOLD_MS_MAX = 80000,
    DAMPING_STABLE_MS = 120000, /* A node that has passed for this long starts afresh. */
};

/* A zeroed struct has no result. */
struct damping {
    bool has_result;
    enum track_result result;
    uint64_t result_ms; /* When `result` last changed. */
    bool last_passed;
    uint32_t streak; /* Consecutive checks that have passed, or that have not. */
    uint64_t streak_ms;
    uint32_t hold_ms;
};

struct damping_situation {
    const struct track_settings *settings;
    bool runs_here; /* The group runs on this node. */
    bool another_node_passes;
    uint64_t now_ms;
};

/* Take in the result of one check. Returns whether `d->result` has changed. */
bool damping_add(struct damping *d, enum track_result single, const struct damping_situation *s);

#endif
