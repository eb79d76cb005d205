#include "node/checks/drift.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/version.h"

enum { TOLERANCE_MS = 1000 };

struct clock_offset clock_offset_read(const struct value *answer, uint64_t asked_ms)
{
    int64_t half_ms = (int64_t)(clock_boot_ms() - asked_ms) / 2;
    int64_t wall_ms = (int64_t)(value_number(answer, "wall_ms") & (INT64_MAX / 4));

    return (struct clock_offset){wall_ms + half_ms - (int64_t)clock_wall_ms(), half_ms};
}

bool clock_offsets_differ(struct clock_offset a, struct clock_offset b)
{
    return llabs(a.ahead_ms - b.ahead_ms) > TOLERANCE_MS + a.error_ms + b.error_ms;
}

bool version_is_older(const char *version, const char *than)
{
    char first[VERSION_BYTES_MAX + 1], second[VERSION_BYTES_MAX + 1];

    snprintf(first, sizeof first, "%.*s", (int)strcspn(version, " "), version);
    snprintf(second, sizeof second, "%.*s", (int)strcspn(than, " "), than);
    return strverscmp(first, second) < 0;
}
