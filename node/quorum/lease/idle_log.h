/* Keeps the Raft log of an idle cluster from growing: the leader appends no batches of lease
 * renewals ("pulses"), so nothing is written. Such a period is called a *rest*.
 *
 * The leader announces a rest with a last pulse, when for a few seconds there has been no other
 * command, and every node that is up has renewed its lease by UDP and followed the log. It wakes
 * the log as soon as that changes, a deadline is near or its wall clock jumps, and after
 * REST_MS_MAX. Any node wakes it with relay_wake().
 *
 * Invariant: a leader's first command after a rest is a pulse, since every proposal passes
 * idle_log_wake_for_proposal(). So other commands find the state's time, and its knowledge of who
 * is alive, as if pulses had never paused. That pulse also says how long the rest lasted, which
 * distinguishes it from an outage and from a jump of the clock. No lease depends on any of this.
 * Loop thread. */
#ifndef HOLDFAST_NODE_QUORUM_LEASE_IDLE_LOG_H
#define HOLDFAST_NODE_QUORUM_LEASE_IDLE_LOG_H

#include "node/replica/replica.h"

struct pulse;

/* The longest time without a Raft log write. Only a write proves that a disk still works, and the
 * last entry also shows roughly when a power cut began. */
enum { REST_MS_MAX = 15 * 60 * 1000 };

/* Tracks the idle periods of the Raft log. Times are from clock_boot_ms(). */
struct rest {
    /* These members are used only while this node is the leader. */
    uint64_t awake_term;     /* The Raft term in which renewals are logged; 0: the log is idle. */
    uint64_t led_term;       /* The Raft term of the last lease renewal entry. */
    uint64_t pulsed_ms;      /* When the last lease renewal entry was proposed. */
    uint64_t active_ms;      /* When the cluster last needed Raft log writes. */
    uint64_t idle_ms;        /* When the cluster last needed no Raft log writes. */
    uint64_t wall_offset_ms; /* Wall clock minus boot clock when the log went idle. */
    uint64_t configuration;  /* The Raft configuration when the log went idle. */
    uint64_t commit_ms;      /* How long lease renewal entries have lately taken to commit. */

    /* These members are used on every node. */
    struct replica_rest seen;       /* The idle period that the last command began. */
    uint64_t seen_term;             /* The Raft term of `seen`. */
    struct replica_rest unreported; /* An idle period whose length is not logged yet. */
    uint64_t checked_ms;
};

enum rest_step { REST_AWAKE, REST_BEGINS, REST_GOES_ON };

/* On the leader: decide whether the periodic lease renewal entry is needed, or the log can idle. */
enum rest_step decide_whether_log_may_idle(struct pulse *p);
/* On the leader: record the lease renewal entry `cmd`, and add the idle period that it ends. */
void idle_log_record_renewal_batch(struct pulse *p, struct command *cmd);
/* Before any Raft proposal, wake an idle log with a lease renewal entry. `data`: struct pulse. */
void idle_log_wake_for_proposal(void *data);
void idle_log_on_command(struct pulse *p, const struct command *cmd);
/* Call this on every node, once per pulse_ms. */
void idle_log_tick(struct pulse *p);

#endif
