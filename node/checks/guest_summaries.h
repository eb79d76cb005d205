/* Collects the summaries (resources/driver/guest_summary.h) of the guests that this node may own,
 * running or not, unless the cluster holds them. One process serves all guests. Loop thread.
 *
 * The results are a struct check_results by resource id, whose texts are the lines after their ID.
 * They go only to other nodes, and into no view or log. */
#ifndef HOLDFAST_NODE_CHECKS_GUEST_SUMMARIES_H
#define HOLDFAST_NODE_CHECKS_GUEST_SUMMARIES_H

#include "node/checks/queue.h"
#include "resources/driver/guest_summary.h"

void summaries_run(struct check_job *job, const struct resource *); /* CHECK_GUESTS */

/* The texts borrow from the list. */
struct guest_summary {
    uint64_t version, digests[GUEST_PARTS];
    const char *identity; /* Ends at a full stop. */
    const char *problem;
};
/* Get the summary of `r` on `node`. Returns false if there is none for its present Domain, or if
 * `r` is no guest that needs one. `summaries` may be NULL. Pure. */
bool summaries_find(const struct check_results *summaries, uint32_t node, const struct resource *r,
                    struct guest_summary *ret);

#endif
