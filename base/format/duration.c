#include "base/format/duration.h"

const char *text_duration(struct arena *a, uint64_t ms)
{
    uint64_t s = ms / 1000;

    if (ms < 100)
        return arena_printf(a, "%u ms", (unsigned)ms);
    if (ms < 10000)
        return arena_printf(a, "%u.%u s", (unsigned)s, (unsigned)(ms % 1000 / 100));
    if (s < 120)
        return arena_printf(a, "%u s", (unsigned)s);
    if (s < UINT64_C(120) * 60)
        return arena_printf(a, "%u min", (unsigned)(s / 60));
    if (s < UINT64_C(48) * 3600)
        return arena_printf(a, "%u h", (unsigned)(s / 3600));
    return arena_printf(a, "%llu d", (unsigned long long)(s / 86400));
}
