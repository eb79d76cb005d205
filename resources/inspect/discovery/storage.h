/* Examines the storage that is to hold a service's data. It is only read. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_STORAGE_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_STORAGE_H

#include "resources/inspect/discovery/subject.h"

/* The fields of `storage` in protocol.h. */
struct storage {
    const char *kind, *filesystem;
    const char *mounted_at; /* Or NULL. */
    const char *used_as;    /* Or NULL. */
};

/* Examine a device, an NFS export or a directory. Refuses the subject if that cannot be used.
 * `used` lists the devices of the cluster's resources. */
struct storage storage_examine(struct subject *s, const char *given, const struct value *used);

#endif
