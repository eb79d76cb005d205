#include "resources/drbd/frozen_writes.h"

#include <string.h>

#include "base/clock.h"
#include "resources/drbd/clients.h"
#include "resources/driver/driver.h"

constexpr uint64_t KILL_MS = 2000;

bool drbd_writers_are_dead(uint64_t stop_ms, uint64_t budget_ms)
{
    return clock_boot_ms() >= stop_ms + budget_ms + KILL_MS;
}

bool drbd_prepare_to_discard_writes(const char *blocked_path)
{
    int error = drbd_clients_block(blocked_path);

    if (error != 0)
        driver_log("DRBD's writes stay frozen, since the clients of this node cannot be blocked: "
                   "%s. Reboot the node",
                   strerror(error));
    return error == 0;
}
