/* Checks that this node still holds the disks below a resource, and that they take its writes.
 * Never registers a key.
 *
 * The reservation counts as lost only if the disk's answer says so. A command can hang for minutes
 * while a target fails over, and a driver that hung with it would fail a service that is merely
 * waiting. So a child process asks, and an answer that is late counts in a later check. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_HOLDER_CHECK_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_HOLDER_CHECK_H

#include "resources/driver/driver.h"

/* Check that this node still holds the reservation. Blocks for a second at most. A loss is final
 * for this process, so the thorough check confirms what the quick one has found. */
enum driver_outcome check_reservation_is_held(struct driver *d, dev_t device, bool thorough);
/* For resume(): wait until each disk confirms that this node holds it. The storage may have been
 * unreachable for the same reason that the lease expired. Does nothing without a reservation. */
enum driver_outcome await_reservation_confirmed(struct driver *d, dev_t device);
/* Allow freezing the resource at lease expiry only if all its shared disks are reserved. The kernel
 * goes on writing its cache, so the disks must refuse this node after a failover. */
void report_suspendable_if_reserved(const struct driver *d);

#endif
