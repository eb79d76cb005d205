/* Counts of measurements by their size, in the manner of Prometheus' histograms.
 *
 * All measurements are in millionths of their unit: microseconds for times. No allocation and no
 * I/O. Not thread-safe. */
#ifndef HOLDFAST_BASE_HISTOGRAM_H
#define HOLDFAST_BASE_HISTOGRAM_H

#include <stdint.h>

#include "base/value.h"

enum { HISTOGRAM_BOUNDS_MAX = 20 };

/* The upper bounds of the buckets, ascending. A bound belongs to its bucket. */
struct histogram_scale {
    uint64_t bounds[HISTOGRAM_BOUNDS_MAX]; /* The unused ones at the end are 0. */
};

/* Make one with `scale` set, which is borrowed, and all else zeroed. */
struct histogram {
    const struct histogram_scale *scale;
    uint64_t counts[HISTOGRAM_BOUNDS_MAX + 1]; /* One more for what is above all bounds. */
    uint64_t sum;
};

void histogram_add(struct histogram *h, uint64_t millionths);
/* Write `{bounds, counts, sum}`. `counts` is one longer than `bounds`, and each measurement is in
 * one of them only. */
void histogram_write(const struct histogram *h, struct sink *s);

#endif
