/* Keeps the Raft log of an idle cluster from growing: the leader appends no pulses, so nothing is
 * written. Such a period is called a *rest*.
 *
 * The leader announces a rest with a last pulse, when for a few seconds there has been no other
 * command, and every node that is up has renewed directly and followed the log. It wakes the log as
 * soon as that changes, a deadline is near or its wall clock jumps, and after REST_MS_MAX. Any node
 * wakes it with relay_wake().
 *
 * Invariant: a leader's first command after a rest is a pulse, since every proposal passes
 * idle_log_wake_for_proposal(). So other commands find the state's time, and its knowledge of who
 * is alive, as if pulses had never paused. That pulse also says how long the rest lasted, which
 * distinguishes it from an outage and from a jump of the clock. No lease depends on any of this.
 * Loop thread. */
#ifndef HOLDFAST_NODE_LEASE_IDLE_LOG_H
#define HOLDFAST_NODE_LEASE_IDLE_LOG_H

#include "node/replica/replica.h"

struct pulse;

/* The longest rest. Only a write proves that a disk still works, and the last entry also shows
 * roughly when a power cut began. */
enum { REST_MS_MAX = 15 * 60 * 1000 };

/* Part of struct pulse. Times are boot times. */
struct rest {
    /* As leader. */
    uint64_t awake_term; /* The term in which pulses run; 0: the last one has announced a rest. */
    uint64_t led_term;   /* The term of the last pulse. */
    uint64_t pulsed_ms;  /* When it was proposed. */
    uint64_t active_ms;  /* The last time with a reason for pulses. */
    uint64_t idle_ms;    /* The last time without such a reason. */
    uint64_t wall_offset_ms; /* The wall clock minus the boot time when the rest began, */
    uint64_t configuration;  /* and consensus_configuration(). */
    uint64_t commit_ms;      /* How long pulses have lately taken to commit. */

    /* On every node. */
    struct replica_rest seen;   /* The rest that the last command began, */
    uint64_t seen_term;         /* and its term. */
    struct replica_rest unreported; /* A rest whose length the log lacks. */
    uint64_t checked_ms;
};

enum rest_step { REST_AWAKE, REST_BEGINS, REST_GOES_ON };

/* As leader, when a regular pulse is due: decide whether it is needed. */
enum rest_step idle_log_next_step(struct pulse *p);
/* As leader: note that the pulse `cmd` is about to be proposed, and add the rest that it ends. */
void idle_log_on_pulse(struct pulse *p, struct command *cmd);
/* For consensus_before_proposals(); `data` is the pulse. */
void idle_log_wake_for_proposal(void *data);
void idle_log_on_command(struct pulse *p, const struct command *cmd);
/* Call this on every node, once per pulse_ms. */
void idle_log_tick(struct pulse *p);

#endif
