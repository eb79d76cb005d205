#include "base/disk_guard.h"

#include <assert.h>
#include <strings.h>

const char *disk_fencing_name(enum disk_fencing fencing)
{
    static const char *const names[DISK_FENCING_COUNT] = {
        [DISK_FENCING_NONE] = "none",
        [DISK_FENCING_AUTO] = "auto",
        [DISK_FENCING_RESERVATION] = "reservation",
        [DISK_FENCING_WATCHDOG] = "watchdog",
        [DISK_FENCING_WAIT] = "wait",
    };

    assert(fencing < DISK_FENCING_COUNT);
    return names[fencing];
}

const char *disk_guard_name(enum disk_guard guard)
{
    static const char *const names[DISK_GUARD_COUNT] = {
        [DISK_GUARD_UNKNOWN] = "unknown",   [DISK_GUARD_RESERVATION] = "reservation",
        [DISK_GUARD_WATCHDOG] = "watchdog", [DISK_GUARD_WAIT] = "wait",
        [DISK_GUARD_NONE] = "none",         [DISK_GUARD_UNNEEDED] = "unneeded",
    };

    assert(guard < DISK_GUARD_COUNT);
    return names[guard];
}

bool disk_fencing_parse(const char *name, enum disk_fencing *ret)
{
    for (enum disk_fencing fencing = 0; fencing < DISK_FENCING_COUNT; fencing++) {
        if (strcasecmp(name, disk_fencing_name(fencing)) == 0) {
            *ret = fencing;
            return true;
        }
    }
    return false;
}
