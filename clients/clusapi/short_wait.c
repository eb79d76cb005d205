#include "clients/clusapi/short_wait.h"

#include "base/clock.h"

#include <windows.h>

enum { WAIT_MS = 1000, PAUSE_MS_MAX = 32 };

struct short_wait short_wait_begin(void)
{
    return (struct short_wait){.until_ms = clock_boot_ms() + WAIT_MS, .pause_ms = 1};
}

bool short_wait_backoff(struct short_wait *m)
{
    if (clock_boot_ms() >= m->until_ms)
        return false;
    Sleep(m->pause_ms);
    if (m->pause_ms < PAUSE_MS_MAX)
        m->pause_ms *= 2;
    return true;
}
