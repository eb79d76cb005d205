/* The share or bucket of a pair, behind node/quorum/witness/pair/store.h. It keeps the promises
 * that docs/guarantees.md asks for: a creation is atomic, and nothing is ever restored. */
#ifndef HOLDFAST_SIM_STORE_H
#define HOLDFAST_SIM_STORE_H

#include "tests/sim/sim.h"

void stores_init(void);
void stores_release(void);
/* Create the base of a token, as set-up does. Only the first call for a token has an effect. */
void stores_prepare(const char *token);
/* Set how the store behaves for `m`: "fine", "slow", "failing", "deaf" (it acts, but its answers
 * are lost), "hung", "full" or "unmounted". */
void stores_set_mood(const struct machine *m, const char *mood);
/* Delete the oldest `count` objects, as an expiry rule does. */
void stores_expire(unsigned count);

/* Return whether `m` can use the store, and no object of `token` has been deleted. */
bool stores_serve(const struct machine *m, const char *token);
/* Get the node that has created a claim, even if that is deleted; 0: none. */
uint32_t stores_claimant(uint64_t voter, uint64_t round);

#endif
