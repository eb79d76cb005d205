/* Checks whether this node could start the resources that it may have to take over, and knows the
 * results of all nodes. Each check is a short read-only process: could_start() of
 * resources/driver/driver.h.
 *
 *   peer.lacks  {lacks: [{resource, text}]}   notification to each other node; replaces the last
 *
 * A check can be wrong, so no placement depends on it, and the results are not in the state. They
 * serve cluster.attention and cluster.risk. Only the end of a lack is replicated
 * (REPORT_STARTABLE), so that a failed start is retried at once. Nothing is checked or sent below
 * EARLY_RETRY_LEVEL. Loop thread. */
#ifndef HOLDFAST_NODE_INVENTORY_STANDBY_H
#define HOLDFAST_NODE_INVENTORY_STANDBY_H

#include <uv.h>

#include "base/value.h"
#include "node/inventory/lacks.h"

struct standby;

/* Everything is borrowed. */
struct standby_config {
    uv_loop_t *loop;
    const struct config *file;
    struct replica *replica;
    struct relay *relay;
    struct peers *peers;
    uint32_t self;
};

struct standby *standby_open(const struct standby_config *config);
void standby_close(struct standby *s);
void standby_free(struct standby *s); /* Once the loop has run. */

/* Get what the nodes lack; an empty list if `s` is NULL. It may name nodes and resources that are
 * gone. Borrowed until the next loop iteration. */
const struct lacks *standby_lacks(const struct standby *s);
/* Node `id` has sent peer.lacks. `s` may be NULL. */
void standby_on_lacks(struct standby *s, uint32_t id, const struct value *params);

#endif
