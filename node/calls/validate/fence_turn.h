/* A cluster-wide lock ("turn") that lets one validation at a time use the fence devices, since many
 * devices allow only one session. Fencing itself never waits for this lock.
 *
 *   peer.fence_turn {node, number, done} -> {granted}
 *
 * The leader queues the requests ("claims") in memory, and grants the oldest. A claim expires
 * unless repeated. The holder considers the lock lost before that, and in a new term. Loop
 * thread. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_FENCE_TURN_H
#define HOLDFAST_NODE_CALLS_VALIDATE_FENCE_TURN_H

#include <stdint.h>

enum { FENCE_CLAIMS_MAX = 32 }; /* Further validations wait outside the queue. */

/* A zeroed struct is an empty queue. */
struct fence_queue {
    struct fence_claim {
        uint64_t node, number, until_ms;
    } claims[FENCE_CLAIMS_MAX];
    unsigned count;
};

struct inspection;
struct fence_turn;

struct fence_turn *
fence_device_lock_new(struct inspection *in); /* Allocated in the arena `in->a`. */
/* Request or renew the lock on the fence devices; return whether it is held. Call in each poll. */
bool fence_device_lock_try_acquire(struct fence_turn *t);
void fence_device_lock_release(struct fence_turn *t);

#endif
