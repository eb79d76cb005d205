#include "clients/clusapi/moment.h"

#include "base/clock.h"

#include <windows.h>

enum { MOMENT_MS = 1000, PAUSE_MS_MAX = 32 };

struct moment moment_begin(void)
{
    return (struct moment){.until_ms = clock_boot_ms() + MOMENT_MS, .pause_ms = 1};
}

bool moment_pause(struct moment *m)
{
    if (clock_boot_ms() >= m->until_ms)
        return false;
    Sleep(m->pause_ms);
    if (m->pause_ms < PAUSE_MS_MAX)
        m->pause_ms *= 2;
    return true;
}
