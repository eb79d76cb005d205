/* What a voter knows of a node from its direct renewals. From this the leader decides whether the
 * node's log is behind (groupmgr/liveness/log_lag.h). The node cannot be left to report that: it
 * may have no connection, and it does not know whether all disks are as slow as its own.
 *
 * Invariant: a node that is heard and applies nothing is behind after one lease and three commits.
 * Each of its renewals adds to its lag, and only an applied position or a new leader resets the
 * lag. Pure; times are boot times. */
#ifndef HOLDFAST_NODE_LEASE_HEARING_H
#define HOLDFAST_NODE_LEASE_HEARING_H

#include "groupmgr/groupmgr.h"

/* Get for how long a log may lag: a lease, unless that is shorter than a disk's usual hiccups. */
static inline uint32_t hearing_patience_ms(uint32_t lease_ms)
{
    enum { PATIENCE_MS_MIN = 800 };

    return lease_ms > PATIENCE_MS_MIN ? lease_ms : PATIENCE_MS_MIN;
}

struct hearing {
    struct renewal last; /* The newest one. */
    uint64_t at_ms;      /* When it came. */
    uint64_t owed;       /* A position that is applied here, and awaited of the node; 0: none. */
    uint64_t lag_ms;     /* For how long the node has been heard without it. */
    bool has_followed;   /* It has reached such a position since hearing_restart(). */
};

/* A renewal `r` of `n` has come. `n` had applied `position`, and this node has applied `own`. */
void hearing_note(struct hearing *h, const struct node *n, const struct renewal *r,
                  uint64_t position, uint64_t own, uint64_t now_ms);
/* Forget the lag, since this node has begun to lead. */
void hearing_restart(struct hearing *h);
/* Return whether the present incarnation of `n` was heard within half of its lease. */
bool hearing_is_fresh(const struct hearing *h, const struct node *n, uint64_t now_ms);
/* Get RENEWAL_BEHIND and RENEWAL_LOW for `n`. A majority takes `commit_ms` to store an entry. */
uint32_t hearing_flags(const struct hearing *h, const struct node *n, uint64_t commit_ms);
/* Return whether `n` is heard, follows the log, and has nothing to tell the state. */
bool hearing_is_calm(const struct hearing *h, const struct node *n, uint64_t now_ms);

#endif
