/* Finds out whether this process runs directly on a physical machine. A watchdog guards a disk only
 * there: a guest's watchdog is paused with the guest, and a container's belongs to its host.
 *
 * A machine counts as physical only if its firmware describes it, and nothing points to a
 * hypervisor. Reads only /proc and /sys, below `root`, which is "" outside of tests. */
#ifndef HOLDFAST_RESOURCES_OS_MACHINE_KIND_H
#define HOLDFAST_RESOURCES_OS_MACHINE_KIND_H

enum machine_kind { MACHINE_UNKNOWN, MACHINE_PHYSICAL, MACHINE_VIRTUAL, MACHINE_CONTAINER };

enum machine_kind machine_kind(const char *root);
/* Return whether this process is in a container or a chroot; true if that is unknown. */
bool machine_is_container(const char *root);

#endif
