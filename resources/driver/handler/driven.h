/* The handler of all types that have a driver (resources/driver/driver.h). It runs the type's
 * driver under a guardian, passes the monitor's calls on to it, and replaces it when it crashes or
 * hangs.
 *
 * Invariant: it reports OFFLINE only when the guardian is gone and the table of cleanup records
 * (resources/guardian/cleanup/holds.h) is empty. Until then it keeps starting guardians to clean
 * up. */
#ifndef HOLDFAST_RESOURCES_DRIVER_HANDLER_DRIVEN_H
#define HOLDFAST_RESOURCES_DRIVER_HANDLER_DRIVEN_H

#include "resources/driver/protocol.h"

extern const struct handler_ops driven_handler;

/* Clean up the resources left by a killed monitor process with directory `dir`, and return only
 * when all are gone. Call it before this monitor process starts anything. */
void clean_up_after_previous_monitor(const char *dir, int lock_fd);

#endif
