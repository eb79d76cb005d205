/* Decides whether a node lags too far behind the Raft log to keep its lease.
 *
 * The rule: a node keeps its lease while it follows the log, or nothing is outstanding between it
 * and the cluster. Something is outstanding if the state has work for the node
 * (groupmgr/liveness/log_lag.h), or if the node has an unreported outcome (`owes`): it cannot show
 * that the cluster knows what its monitor knows, because it has not joined yet, or an outcome has
 * not been accepted. The dead port of a running address counts as an outcome, as do the beginning
 * and the end of a timer's run. Such a node must show its position over its connection to the
 * leader, since its reports take that way, and datagrams may pass where they do not.
 *
 * The leader measures the lag. The node cannot be left to do that: it may have no connection, each
 * new daemon would begin at zero, and it does not know whether all disks are as slow as its own.
 *
 * Invariant: a node that renews its lease and shows no progress is behind after one lease and three
 * commits. Each of its renewals adds to its lag, and only a position that it shows or a new leader
 * resets the lag. The rule only withholds leases, so an error in it cannot cause an overlap. Pure;
 * times are boot times. */
#ifndef HOLDFAST_NODE_QUORUM_LEASE_LAG_TRACKER_H
#define HOLDFAST_NODE_QUORUM_LEASE_LAG_TRACKER_H

#include "groupmgr/groupmgr.h"

/* Get how long a node may lag behind the Raft log: one lease, or a usual disk stall if longer. */
static inline uint32_t get_max_log_lag_ms(uint32_t lease_ms)
{
    enum { PATIENCE_MS_MIN = 800 };

    return lease_ms > PATIENCE_MS_MIN ? lease_ms : PATIENCE_MS_MIN;
}

/* The progress that a node reports with each renewal. */
struct node_progress {
    uint64_t position; /* The log position that the node has applied. */
    bool owes;
};

/* Return whether node `n` may renew its lease. It may not if it lags behind the Raft log while it
 * has resource results that the cluster does not know yet. */
static inline bool lag_allows_renewal(const struct node *n, struct node_progress e)
{
    return n->log == LOG_CURRENT || !e.owes;
}

struct lag_tracker {
    struct renewal last; /* The node's newest lease renewal by UDP. */
    uint64_t at_ms;      /* When the newest renewal arrived. */
    uint64_t awaited;    /* The log position that the node must reach next; 0: none. */
    uint64_t lag_ms;     /* How long the node has been alive, but behind `awaited`. */
    bool has_followed;   /* The node has caught up at least once under this leader. */
};

/* Update the lag of node `n` for its UDP lease renewal `r`. `own` is the local log position. */
void update_log_lag_on_renewal(struct lag_tracker *h, const struct node *n, const struct renewal *r,
                               struct node_progress e, uint64_t own, uint64_t now_ms);
/* Record the log `position` that a node has reported over TCP. `own` is the leader's position. */
void lag_record_node_position(struct lag_tracker *h, uint64_t position, uint64_t own);
/* Discard a node's measured lag, because this node has just become the leader. */
void lag_reset(struct lag_tracker *h);
/* Return whether the present incarnation of `n` has renewed within half of its lease. */
bool node_renewed_lease_recently(const struct lag_tracker *h, const struct node *n,
                                 uint64_t now_ms);
/* Get the flags RENEWAL_BEHIND and RENEWAL_LOW for node `n`. `commit_ms`: Raft's commit latency. */
uint32_t lag_compute_renewal_flags(const struct lag_tracker *h, const struct node *n,
                                   uint64_t commit_ms);
/* Return whether `n` renews its lease, keeps up with the log, and has no changed disk flags. */
bool node_keeps_up_with_log(const struct lag_tracker *h, const struct node *n, uint64_t now_ms);

#endif
