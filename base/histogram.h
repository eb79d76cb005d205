/* Counts of measurements by their size, in the manner of Prometheus' histograms.
 *
 * All measurements are in millionths of their unit: microseconds for times. No allocation and no
 * I/O. Not thread-safe. */
#ifndef HOLDFAST_BASE_HISTOGRAM_H
#define HOLDFAST_BASE_HISTOGRAM_H

#include <stdint.h>

#include "base/value.h"

enum { HISTOGRAM_BOUNDS_MAX = 20 };

/* The inclusive upper bounds of a histogram's buckets, in ascending order. */
struct histogram_scale {
    uint64_t bounds[HISTOGRAM_BOUNDS_MAX]; /* Unused bounds at the end are 0. */
};

/* To create a histogram, set `scale`, which is borrowed, and zero the other members. */
struct histogram {
    const struct histogram_scale *scale;
    uint64_t counts[HISTOGRAM_BOUNDS_MAX + 1]; /* The last bucket is above all bounds. */
    uint64_t sum;
};

void histogram_add(struct histogram *h, uint64_t millionths);
/* Write a histogram as `{bounds, counts, sum}`. `counts` has one more item than `bounds`, and is
 * not cumulative. */
void histogram_write(const struct histogram *h, struct sink *s);

#endif
