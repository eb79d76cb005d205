/* Removes a disk's reservation when `cluster release` leaves its resource unmanaged. Blocks. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_UNRESERVE_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_UNRESERVE_H

#include "resources/driver/driver.h"

/* Remove the reservations of the disks below `device`, or another cluster manager could not move
 * the service. Does nothing unless the disk protection is a reservation. */
enum driver_outcome unreserve(struct driver *d, dev_t device);

#endif
