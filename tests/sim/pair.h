/* A pair: two nodes with a tiebreaker (node/quorum/witness/pair/tiebreaker.h), the feature `pairs`.
 *
 * n1 and n2 found the cluster. A third machine, if the history has one, is away until it arrives
 * with an empty data directory. */
#ifndef HOLDFAST_SIM_PAIR_H
#define HOLDFAST_SIM_PAIR_H

#include "tests/sim/command.h"
#include "tests/sim/schedule.h"

/* pair_plan.c: add the steps of the feature, from `at_ms` on. */
void pair_plan(struct schedule *to, uint64_t at_ms);
/* Get a mood of the store (store.h) other than "fine". */
const char *pair_draw_store_fault(struct rng *r);

/* pair.c: the operator. */
void pair_init(void);
/* Have a tiebreaker of `kind`, or "none". Unless it is to be set up `anew`, nothing happens if the
 * cluster has one of that kind. */
void pair_set_witness(const char *kind, bool anew);
/* Fill in a call `tiebreaker-set flags=KIND token=N` from the replica `c`, as set-up does. */
void pair_complete_call(const struct cluster *c, struct parsed *p);
/* Tell the other nodes that `m` is off, if it is, as `holdfast fence confirm` does without quorum.
 */
void pair_confirm_off(struct machine *m);
/* After the faults, now and then: replace a store that has lost its claims, and give each node a
 * fence level again. */
void pair_repair(void);
/* Get what keeps the pair from being together with both nodes able to go on; NULL: nothing, or the
 * cluster is owed no third vote. */
const char *pair_unrest(const struct cluster *c);

/* oracle_pair.c:
 * - Two nodes never cast the third vote at once, and a round has at most one winner.
 * - A node gives a round up only if it has stopped gracefully, or the other node has won.
 * - No node powers the other one off in a loop.
 * - A healthy node that may go on alone does so, and two healthy nodes come together again. */
void oracle_watch_pair(void);
/* The daemon of `m` has handled an event. */
void oracle_judge_casting(const struct machine *m);
/* The daemon of `m` has written its record. */
void oracle_judge_record(const struct machine *m);
/* An agent of `by` tells a device to power `target` off. */
void oracle_judge_power_off(const struct machine *by, const struct machine *target);
/* The operator has had a node fenced. */
void oracle_note_fence_order(void);
/* A fence agent is going to fail. */
void oracle_note_device_fault(void);
/* Return whether `m` has won the round, or is entitled to win it and has the means. */
bool pair_lets_go_on(const struct machine *m);
struct tiebreaker_status;
/* Get what the daemon of `m` shows. Returns false if it does not run, or has no tiebreaker. */
bool pair_get_status(const struct machine *m, struct tiebreaker_status *ret);

#endif
