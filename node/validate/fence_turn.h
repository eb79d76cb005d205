/* Lets one inspection in the cluster use the fence devices at a time, since many devices allow only
 * one session. Fencing itself never waits for a turn.
 *
 *   peer.fence_turn  {node, number, done} -> {granted}
 *
 * The leader queues the claims in memory, and grants the oldest. A claim expires unless it is
 * repeated. An inspection considers its turn lost before that, and in a new term. Loop thread. */
#ifndef HOLDFAST_NODE_VALIDATE_FENCE_TURN_H
#define HOLDFAST_NODE_VALIDATE_FENCE_TURN_H

#include <stdbool.h>
#include <stdint.h>

enum { FENCE_CLAIMS_MAX = 32 }; /* Further inspections wait outside the queue. */

/* A zeroed struct is an empty queue. */
struct fence_queue {
    struct fence_claim {
        uint64_t node, number, until_ms;
    } claims[FENCE_CLAIMS_MAX];
    unsigned count;
};

struct inspection;
struct fence_turn;

struct fence_turn *fence_turn_begin(struct inspection *in); /* The result is in `in->a`. */
/* Claim or renew the turn, and return whether it is held now. Call this in each poll. */
bool fence_turn_claim(struct fence_turn *t);
void fence_turn_end(struct fence_turn *t);

#endif
