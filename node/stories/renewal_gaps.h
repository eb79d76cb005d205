/* Derives from the Raft log's timestamps when each node last renewed its lease, and the long gaps
 * ("silences") between its renewals. No event reports those, and they are the only known cause of a
 * lease that expired while its node stayed up. Pure. */
#ifndef HOLDFAST_NODE_STORIES_RENEWAL_GAPS_H
#define HOLDFAST_NODE_STORIES_RENEWAL_GAPS_H

#include "node/stories/story.h"

/* A zeroed struct is empty. */
struct renewal_gaps {
    struct heard {
        uint32_t node;
        uint64_t at_ms;
        uint64_t stall_ms;   /* The longest time without a command since then. */
        struct silence last; /* The last long gap that has ended. */
        uint64_t seq;        /* Of the renewal at `at_ms`: the node's own clock. 0: it came up. */
        struct {
            /* As at renewal_gaps_set_baseline(). `seq` 0: unknown, or of another incarnation. */
            uint64_t at_ms, seq;
            unsigned renewals; /* Since then. */
        } baseline;
    } nodes[NODES_MAX];
    uint64_t command_ms; /* Stamp of the last command. */
    bool rests;          /* The Raft log has been idle since, for an unknown time. */
};

/* Note a command that has just been applied to `c`. Its own events see the silence that it ends,
 * if they are folded between the two calls. */
void renewal_gaps_begin_command(struct renewal_gaps *s, const struct cluster *c);
void renewal_gaps_end_command(struct renewal_gaps *s, const struct cluster *c,
                              const struct command *cmd);
/* Record `ms` of idle Raft log since the last command, in which all nodes that are up renewed. */
void renewal_gaps_skip_idle(struct renewal_gaps *s, const struct cluster *c, uint64_t ms);
/* Get the stamp of the last renewal of `node`; 0: none is known. */
uint64_t renewal_gaps_last_renewal_ms(const struct renewal_gaps *s, uint32_t node);
/* Get the time since the last renewal of `node`. */
struct silence renewal_gaps_current(const struct renewal_gaps *s, uint32_t node);
/* Get the silence in which a lease of `node` may have expired a short while ago. */
struct silence renewal_gaps_recent(const struct renewal_gaps *s, const struct cluster *c,
                                   uint32_t node);

/* Get how far the stamps have run ahead of the nodes' own clocks since renewal_gaps_set_baseline(),
 * according to all nodes that stayed up and renewed since; 0: no node can know yet. */
uint64_t renewal_gaps_jump_ms(const struct renewal_gaps *s);
void renewal_gaps_set_baseline(struct renewal_gaps *s);
/* Subtract a clock jump of `jump_ms`, just after `at_ms`, from the silences that span it. */
void renewal_gaps_subtract_jump(struct renewal_gaps *s, uint64_t at_ms, uint64_t jump_ms);

/* Return whether every lease has expired at `to_ms` if the log has no command since `from_ms`.
 * Below level 3 the state does not know how long leases last, and the answer is false. */
bool silence_outlasts_leases(const struct cluster *c, uint64_t from_ms, uint64_t to_ms);

#endif
