/* Compares two texts line by line. The planner and holdfast-web start no programs, so they cannot
 * use diff(1). Pure; any thread. */
#ifndef HOLDFAST_CLIENTS_COMMON_LINE_DIFF_H
#define HOLDFAST_CLIENTS_COMMON_LINE_DIFF_H

#include "base/value.h"

/* Get the hunks of a unified diff with three lines of context, in `a`; "" if the texts are equal.
 * The lines "---" and "+++" are left to the caller. The diff is always correct, and minimal unless
 * the changed part of the texts has more than about 2,000 lines. */
const char *line_diff(struct arena *a, const char *from, const char *to);

#endif
