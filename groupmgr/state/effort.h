/* The bound on the work of one command. Rules wake each other, and a mistake in them can form an
 * endless loop. Every replica would then hang in the same command, again after each restart.
 *
 * So the steps of each phase of a command are counted: its timers, what follows from them, and the
 * command itself. The bounds are far above what any phase that terminates needs. Beyond them
 * the phase is cut off: from then on the rules begin nothing that a legal state can do without. No
 * queued operation, preemption, failback or further failover of a Failed group begins, and no new
 * timer falls due at once. What remains only finishes what has begun, and takes groups off nodes
 * that cannot keep them. An event records the interruption, and the next phase runs all rules
 * again.
 *
 * Only steps that all replicas take may be counted, never work that a cache can save. Private to
 * groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_EFFORT_H
#define HOLDFAST_GROUPMGR_STATE_EFFORT_H

#include <stdbool.h>
#include <stdint.h>

struct cluster;
struct group_record;

/* Part of the cluster. */
struct effort {
    uint64_t period; /* Number of the present count; a phase and a cut each begin a new one. */
    uint64_t steps, rounds;
    bool stepped;   /* Since the last round. */
    bool cut_off;   /* Never set between commands. */
    uint64_t group; /* Id of the group of the last step before the cut; 0: none. */
};

/* Part of each group. */
struct group_effort {
    uint64_t period, steps;
};

/* Count a step of the rules for `g`; NULL: for a node or the cluster. */
void effort_step(struct cluster *c, struct group_record *g);
/* Count a round of the rules that check all groups. Returns false if the phase was cut off and
 * has nothing left to finish. */
bool effort_round(struct cluster *c);
/* Finish a phase, and record the event if it was cut off. */
void effort_end_phase(struct cluster *c);

#endif
