/* Prepares a guest for suspension. The guardian freezes QEMU's cgroup, since a pause through
 * libvirt needs a libvirtd that answers, and waits for the guest's disks. */
#ifndef HOLDFAST_RESOURCES_VM_FREEZING_H
#define HOLDFAST_RESOURCES_VM_FREEZING_H

#include "base/format/xml.h"
#include "resources/types/vm/guest.h"

/* Get whether a guest's devices allow a suspension. Any thread; blocks if storage hangs. */
struct suspendability devices_get_suspendability(virConnectPtr connection, const struct xml *live);
/* Record a cgroup with only the guest for cleanup, and report if the guest may be suspended. */
void guest_report_suspendable(const struct guest *g, struct suspendability devices);
void guest_release_cgroup(const struct guest *g);

#endif
