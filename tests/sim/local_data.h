/* A service whose CommandLine begins with /local/ writes to its machine's own disk when it comes
 * online. Once the cluster has seen it Online, it must not start on another machine. */
#ifndef HOLDFAST_SIM_LOCAL_DATA_H
#define HOLDFAST_SIM_LOCAL_DATA_H

#include "node/services/executor/executor.h"
#include "tests/sim/runs.h"

/* Let `executor` learn of such writes, as it does from the recorder. */
void local_data_observe(struct executor *executor);
/* Call this after each command that makes history. */
void local_data_follow(const struct cluster *c);
/* Fail if the new run `r` lacks the data of an earlier run. */
void local_data_judge_start(const struct run *r);
/* Return whether `g` has data on another machine than that of `n`. */
bool local_data_is_elsewhere(const struct group *g, const struct node *n);

#endif
