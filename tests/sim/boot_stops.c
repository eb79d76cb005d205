/* Simulated nodes have no services that a boot could revive
 * (node/checks/unmanaged/boot_stops.h). */
#include "node/checks/unmanaged/boot_stops.h"

struct boot_stops *boot_stops_open(const struct standby_config *config)
{
    (void)config;
    return NULL;
}

void boot_stops_on_state_change(struct boot_stops *b)
{
    (void)b;
}

void boot_stops_close(struct boot_stops *b)
{
    (void)b;
}

void boot_stops_free(struct boot_stops *b)
{
    (void)b;
}
