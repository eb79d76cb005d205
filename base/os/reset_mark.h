/* A mark in a node's data folder. While it is set, a resource with SelfFencing may be running: only
 * a reset of the machine is sure to end it (resources/monitor/self_fencing.h). The mark tells this
 * to a daemon that finds its monitor dead.
 *
 * Invariant: the mark is set before the watchdog is held for such a resource, and stays until no
 * such resource is left or the machine is reset. So if the mark is set and the monitor's lock is
 * free, such a resource may still run, and a watchdog may count down for it. Until the machine has
 * rebooted, the daemon does not report that the resources have ended. It also starts no new
 * monitor, since a new monitor might feed or close the watchdog.
 *
 * The mark is a symbolic link whose text is the id of the boot, so a reboot makes it void. It is a
 * link because creating one is atomic and does not wait for the disk. Any thread. */
#ifndef HOLDFAST_BASE_OS_RESET_MARK_H
#define HOLDFAST_BASE_OS_RESET_MARK_H

#include <stdint.h>

enum { BOOT_ID_BYTES = 64 };
void boot_id(char ret[BOOT_ID_BYTES]); /* "unknown" if it cannot be read. */

/* Set the mark, unless it is set already. Returns 0 or an error code. */
[[nodiscard]] uint32_t reset_mark_set(const char *dir);
[[nodiscard]] uint32_t reset_mark_clear(const char *dir);
/* Return whether the mark was set in this boot. A mark that cannot be read counts as set. */
bool reset_mark_is_set(const char *dir);

#endif
