/* Durations for people to read. Any thread. */
#ifndef HOLDFAST_BASE_FORMAT_DURATION_H
#define HOLDFAST_BASE_FORMAT_DURATION_H

#include "base/value.h"

/* Get a duration in words: "20 ms", "0.4 s", "12 s", "5 min", "7 h", "3 d". */
const char *text_duration(struct arena *a, uint64_t ms);

#endif
