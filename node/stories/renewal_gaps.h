/* Notes from the stamps of the log when each node last renewed its lease, and when it did not for
 * long. No event reports that, and it is the only cause that is known of a lease that ran out while
 * its node stayed up. Pure. */
#ifndef HOLDFAST_NODE_STORIES_RENEWAL_GAPS_H
#define HOLDFAST_NODE_STORIES_RENEWAL_GAPS_H

#include "node/stories/story.h"

/* A zeroed struct knows nothing. */
struct renewal_gaps {
    struct heard {
        uint32_t node;
        uint64_t at_ms;
        uint64_t stall_ms;   /* The longest time without a command since then. */
        struct silence last; /* The last long one that has ended. */
        uint64_t seq;        /* Of the renewal at `at_ms`: the node's own clock. 0: it came up. */
        struct {
            uint64_t at_ms,
                seq; /* As at renewal_gaps_mark(); `seq` 0: unknown, or of another incarnation. */
            unsigned renewals;   /* Since then. */
        } mark;
    } nodes[NODES_MAX];
    uint64_t command_ms; /* Stamp of the last command. */
    bool rests;          /* The log has rested since, and it is not known for how long. */
};

/* Note a command that has just been applied to `c`. Its own events see the silence that it ends,
 * if they are folded between the two calls. */
void renewal_gaps_begin_command(struct renewal_gaps *s, const struct cluster *c);
void renewal_gaps_end_command(struct renewal_gaps *s, const struct cluster *c,
                              const struct command *cmd);
/* Note that the log has rested for `ms` since the last command: all nodes that are up renewed. */
void renewal_gaps_pass_rest(struct renewal_gaps *s, const struct cluster *c, uint64_t ms);
/* Get the stamp of the last renewal of `node`; 0: none is known. */
uint64_t renewal_gaps_heard_ms(const struct renewal_gaps *s, uint32_t node);
/* Get the time since the last renewal of `node`. */
struct silence renewal_gaps_present(const struct renewal_gaps *s, uint32_t node);
/* Get the silence in which a lease of `node` may have run out a short while ago. */
struct silence renewal_gaps_recent(const struct renewal_gaps *s, const struct cluster *c,
                                   uint32_t node);

/* Get how far the stamps have run ahead of the nodes' own clocks since renewal_gaps_mark(), as all
 * nodes say that have lived and renewed since; 0: no node can know yet. */
uint64_t renewal_gaps_jump_ms(const struct renewal_gaps *s);
void renewal_gaps_mark(struct renewal_gaps *s);
/* Take a jump of the stamps by `jump_ms`, just after `at_ms`, out of the silences that span it. */
void renewal_gaps_take_out(struct renewal_gaps *s, uint64_t at_ms, uint64_t jump_ms);

/* Return whether every lease has expired at `to_ms` if the log has no command since `from_ms`.
 * Below level 3 the state does not know how long leases last, and the answer is false. */
bool silence_outlasts_leases(const struct cluster *c, uint64_t from_ms, uint64_t to_ms);

#endif
