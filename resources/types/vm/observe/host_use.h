/* Asks libvirt what a running guest uses of its host: see driver_report_guest_use(). Blocks; any
 * thread. */
#ifndef HOLDFAST_RESOURCES_VM_OBSERVE_HOST_USE_H
#define HOLDFAST_RESOURCES_VM_OBSERVE_HOST_USE_H

#include "resources/driver/protocol.h"
#include "resources/types/vm/connection.h"

struct host_use {
    uint32_t memory_mib; /* 0: not known. */
    char links[DRIVER_TEXT_BYTES];
};

/* Returns false if libvirt does not answer, or the guest does not run. */
bool host_use_read(virDomainPtr domain, struct host_use *ret);

#endif
