#include "tests/bench/latencies.h"

#include <assert.h>

/* Below 2 * STEPS every value has its own bucket; above, each doubling has STEPS. */
static unsigned bucket_of(uint64_t us)
{
    unsigned shift = 0;

    while ((us >> shift) >= (uint64_t)2 * LATENCIES_STEPS)
        shift++;
    unsigned bucket = shift * LATENCIES_STEPS + (unsigned)(us >> shift);
    return bucket < LATENCIES_BUCKETS ? bucket : LATENCIES_BUCKETS - 1;
}

/* The largest value that falls into `bucket`. */
static uint64_t bucket_end(unsigned bucket)
{
    if (bucket < 2 * LATENCIES_STEPS)
        return bucket;
    unsigned shift = bucket / LATENCIES_STEPS - 1;
    uint64_t step = bucket - shift * LATENCIES_STEPS;
    return ((step + 1) << shift) - 1;
}

void latencies_add(struct latencies *h, uint64_t us)
{
    h->counts[bucket_of(us)]++;
    h->count++;
    if (us > h->max_us)
        h->max_us = us;
}

uint64_t latencies_percentile(const struct latencies *h, double percent)
{
    uint64_t wanted = (uint64_t)((double)h->count * percent / 100);
    uint64_t seen = 0;

    assert(percent > 0 && percent < 100);
    for (unsigned i = 0; i < LATENCIES_BUCKETS && h->count > 0; i++) {
        seen += h->counts[i];
        if (seen > wanted)
            return bucket_end(i) < h->max_us ? bucket_end(i) : h->max_us;
    }
    return h->max_us;
}
