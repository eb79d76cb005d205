/* Delays API calls that this node's replica would deny, until the replica is as new as the
 * leader's. A permission that was just granted through another node then counts here, too.
 *
 * Anybody with any key can make a call that is denied. So a recheck adds nothing to the Raft log
 * once this daemon has passed one read barrier. Rechecks have a pause between them, and the queue
 * of waiting calls is bounded. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_PERMISSION_RECHECK_H
#define HOLDFAST_NODE_CALLS_SERVER_PERMISSION_RECHECK_H

#include <stddef.h>
#include <uv.h>

#include "net/loop_timer.h"

struct api;
struct deferred;
struct request;

struct permission_recheck {
    struct loop_timer pause;          /* Enforces the pause between two permission rechecks. */
    struct deferred *waiting, **tail; /* Calls that wait for the next recheck, oldest first. */
    struct deferred *passing;         /* Calls that wait for the running recheck. */
    size_t waiting_bytes;
};

void permission_recheck_open(struct api *a);
void permission_recheck_close(struct api *a);
/* Queue `r` until the replica has caught up, or has failed to; then pass `r` to
 * dispatch_deferred_request(). Returns false if the queue is full. */
bool permission_recheck_enqueue(const struct request *r);

#endif
