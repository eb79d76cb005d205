/* Group sets in the simulation: their workload, and the invariant "never more than N". */
#ifndef HOLDFAST_SIM_SETS_H
#define HOLDFAST_SIM_SETS_H

#include "tests/sim/runs.h"
#include "tests/sim/schedule.h"

void sets_plan(struct schedule *to, uint64_t at_ms);
/* Fail if more copies really run than their set has ever allowed. `begun` is the newest run. */
void oracle_judge_copies(const struct run *begun);

#endif
