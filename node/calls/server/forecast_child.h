/* Makes the forecasts of all nodes (node/status/forecast/forecast.h) in a forked child.
 *
 * A simulated loss cannot be undone, so each node needs a copy of the state. Decoding one takes ten
 * times as long as the simulation. So the child forks again for each node, and the kernel copies
 * only the pages that the simulation changes. The daemon itself forks only once, because each fork
 * costs it a fault in every page that it writes afterwards.
 *
 * The children allocate memory, which fork() allows, and take no other lock. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_FORECAST_CHILD_H
#define HOLDFAST_NODE_CALLS_SERVER_FORECAST_CHILD_H

#include "base/os/fork_snapshot.h"
#include "node/status/views/risk_view.h"

/* Give `f`, which has no forecasts yet, an empty one for each node that is not down. Returns which
 * of them have to be simulated: bit i stands for `f->of[i]`. */
uint64_t forecasts_list_nodes(struct forecasts *f, const struct cluster *c);

/* Fork the child, between two commands. It has its own copies of `c` and `lacks`, which may be
 * NULL. Returns NULL if there is no memory or no process for it. The result is for
 * forecast_child_wait(), fork_snapshot_cancel() and fork_snapshot_free(). */
struct fork_snapshot *forecast_child_begin(struct cluster *c, const struct check_results *lacks);
/* Wait for the child, and fill in `f`, which forecasts_list_nodes() has made from the same state.
 * *ret_cpu_ms gets the CPU time of all children. Returns false if one of them has died, or could
 * not be forked. Call this only once, from any thread. */
bool forecast_child_wait(struct fork_snapshot *child, struct forecasts *f, uint64_t *ret_cpu_ms);

#endif
