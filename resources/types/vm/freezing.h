/* Prepares a guest for suspension. The guardian freezes QEMU's cgroup, since a pause through
 * libvirt needs a libvirtd that answers, and waits for the guest's disks. */
#ifndef HOLDFAST_RESOURCES_VM_FREEZING_H
#define HOLDFAST_RESOURCES_VM_FREEZING_H

#include "base/format/xml.h"
#include "resources/types/vm/guest.h"

/* Rate the devices of a running guest. The text is static. Any thread; blocks if storage hangs. */
struct suspendability freezing_rate_devices(virConnectPtr connection, const struct xml *live);
/* Hold a cgroup that has the guest and no other service, and report the rating. */
void freezing_report(const struct guest *g, struct suspendability devices);
/* Release the cgroup of a guest that has exited. */
void freezing_release_cgroup(const struct guest *g);

#endif
