/* Derives from the Raft log's timestamps when each node last renewed its lease, and the long gaps
 * ("silences") between its renewals. No event reports those, and they are the only known cause of a
 * lease that expired while its node stayed up. Pure. */
#ifndef HOLDFAST_NODE_REPLICA_HISTORY_RENEWAL_GAPS_H
#define HOLDFAST_NODE_REPLICA_HISTORY_RENEWAL_GAPS_H

#include "node/replica/history/story.h"

/* A zeroed struct is empty. */
struct renewal_gaps {
    struct heard {
        uint32_t node;
        uint64_t at_ms;
        uint64_t stall_ms;   /* The longest pause of the Raft log since the last renewal. */
        struct silence last; /* The last long gap between two lease renewals. */
        uint64_t seq;        /* Last renewal's time by the node's clock; 0: none since it joined. */
        struct {
            /* Log time and node time of a reference renewal, to measure clock jumps against. `seq`
             * is 0 if unknown, or if the node has restarted. */
            uint64_t at_ms, seq;
            unsigned renewals; /* Lease renewals since the baseline was saved. */
        } baseline;
    } nodes[NODES_MAX];
    uint64_t command_ms; /* Stamp of the last command. */
    bool rests;          /* The Raft log is idle since the last command, for an unknown time. */
};

/* Call these two around each command applied to `c`. Events that are summarized between the two
 * calls still see the gap in lease renewals that the command ends. */
void renewal_gaps_begin_command(struct renewal_gaps *s, const struct cluster *c);
void renewal_gaps_end_command(struct renewal_gaps *s, const struct cluster *c,
                              const struct command *cmd);
/* Record `ms` of idle Raft log since the last command, in which all nodes that are up renewed. */
void renewal_gaps_skip_idle_time(struct renewal_gaps *s, const struct cluster *c, uint64_t ms);
/* Get the timestamp of the node's last lease renewal; 0: none is known. */
uint64_t renewal_gaps_last_renewal_ms(const struct renewal_gaps *s, uint32_t node);
struct silence get_current_renewal_gap(const struct renewal_gaps *s, uint32_t node);
/* Get the gap between lease renewals in which the node's lease may have expired recently. */
struct silence get_recent_long_renewal_gap(const struct renewal_gaps *s, const struct cluster *c,
                                           uint32_t node);

/* Get how far the log's timestamps have run ahead of the nodes' own clocks since
 * renewal_gaps_set_baseline(), by all nodes that stayed up and renewed since; 0: not known yet. */
uint64_t estimate_clock_jump_ms(const struct renewal_gaps *s);
void renewal_gaps_set_baseline(struct renewal_gaps *s);
void renewal_gaps_subtract_clock_jump(struct renewal_gaps *s, uint64_t at_ms, uint64_t jump_ms);

/* Return whether every lease has expired at `to_ms` if the log has no command since `from_ms`.
 * Below level 3 the state does not know how long leases last, and the answer is false. */
bool log_gap_outlasts_leases(const struct cluster *c, uint64_t from_ms, uint64_t to_ms);

#endif
