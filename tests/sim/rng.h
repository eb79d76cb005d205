/* Random numbers. Each part draws from a stream of its own, so that what one of them draws does not
 * change what the others get. */
#ifndef HOLDFAST_SIM_RNG_H
#define HOLDFAST_SIM_RNG_H

#include <stdint.h>

struct rng {
    uint64_t s[2];
};
void rng_seed(struct rng *r, uint64_t seed, uint64_t stream);
uint64_t rng_next(struct rng *r);
uint64_t rng_below(struct rng *r, uint64_t n);                  /* 0 .. n-1; n > 0 */
uint64_t rng_range(struct rng *r, uint64_t low, uint64_t high); /* Both included. */
bool rng_chance(struct rng *r, unsigned per_mille);
/* Mostly near `low`, seldom up to `high`. */
uint64_t rng_skewed(struct rng *r, uint64_t low, uint64_t high);

#endif
