/* Latencies by the million: counts in buckets whose width is 1/64 of their
 * value, so that a percentile is right to 1.6 %. A zeroed struct is empty. */
#ifndef HOLDFAST_TESTS_BENCH_LATENCIES_H
#define HOLDFAST_TESTS_BENCH_LATENCIES_H

#include <stdint.h>

enum { LATENCIES_STEPS = 64, LATENCIES_BUCKETS = LATENCIES_STEPS * 32 };

struct latencies {
    uint64_t counts[LATENCIES_BUCKETS];
    uint64_t count;
    uint64_t max_us;
};

void latencies_add(struct latencies *h, uint64_t us);
/* The latency that `percent` of the calls did not exceed; 0 if there are none. */
uint64_t latencies_percentile(const struct latencies *h, double percent);

#endif
