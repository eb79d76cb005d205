/* Counters in a fixed-size table, one for each key, such as an error code. Keys that do not fit
 * into the table share one counter. No allocation and no I/O. Not thread-safe. */
#ifndef HOLDFAST_BASE_COUNTERS_H
#define HOLDFAST_BASE_COUNTERS_H

#include <stdint.h>

#include "base/value.h"

enum { COUNTERS_KEYS_MAX = 12 };

/* A zeroed struct is empty. */
struct counters {
    unsigned used;
    uint32_t keys[COUNTERS_KEYS_MAX];
    uint64_t counts[COUNTERS_KEYS_MAX], others;
};

void counters_add(struct counters *t, uint32_t key);
/* Write a map from keys to counts, with "other" for the keys that did not fit. */
void counters_write(const struct counters *t, void (*write_key)(uint32_t key, struct sink *s),
                    struct sink *s);

#endif
