/* Keeps calls that this node's state would refuse, until the state is as new as the leader's. A
 * permission that was granted through another node a moment ago then counts here, too.
 *
 * Anybody with any key can make a call that is refused. So a recheck adds nothing to the log, once
 * this daemon has passed one barrier. Rechecks have a pause between them, and the calls that wait
 * for them are bounded. Loop thread. */
#ifndef HOLDFAST_NODE_SERVER_PERMISSION_RECHECK_H
#define HOLDFAST_NODE_SERVER_PERMISSION_RECHECK_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

#include "net/loop_timer.h"

struct api;
struct deferred;
struct request;

struct permission_recheck {
    struct loop_timer pause;          /* Runs after each recheck. */
    struct deferred *waiting, **tail; /* For the next recheck, oldest first. */
    struct deferred *passing;         /* For the recheck under way. */
    size_t waiting_bytes;
};

void permission_recheck_open(struct api *a);
void permission_recheck_close(struct api *a);
/* Keep `r`, and pass it to dispatch_again() later, whether or not the recheck succeeds. Returns
 * false if there is no space for it. */
bool permission_recheck_enqueue(const struct request *r);

#endif
