/* Reloads this node's active logical volumes from LVM's metadata. A part of refresh.h.
 *
 * Each node keeps the mapping with which it has activated a volume, although another node may have
 * grown, moved or removed the volume since. A volume above the device that cannot be refreshed is
 * deactivated, since the group may not need it. One that the device lies on refuses the start. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_VOLUMES_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_VOLUMES_H

#include "resources/driver/disk_fencing/refresh.h"

enum driver_outcome volumes_refresh(struct driver *d, dev_t device, enum refresh_scope scope);
enum driver_outcome volumes_check_refreshable(struct driver *d, dev_t device,
                                              enum refresh_scope scope);

#endif
