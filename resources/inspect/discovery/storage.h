/* Examines the storage that is to hold a service's data. It is only read. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_STORAGE_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_STORAGE_H

#include "resources/inspect/discovery/subject.h"

/* Examine a device, an NFS export or a directory, and write `storage` of protocol.h. Refuses the
 * subject if that cannot be used. `used` lists the devices of the cluster's resources. */
void storage_write(struct subject *s, const char *given, const struct value *used);

#endif
