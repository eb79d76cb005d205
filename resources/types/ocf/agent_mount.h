/* The cleanup record (hold, resources/guardian/cleanup/mount.h) for what the agent Filesystem has
 * mounted; a part of last_resort.h.
 *
 * Invariant: no hold is taken on a directory that the machine or Holdfast needs. A hold names a
 * block device only if that is the resource's `device`, is not in /etc/fstab, was mounted at
 * `directory` before it was mounted anywhere else, and is mounted at no such directory. So its
 * release never shuts down a foreign file system. Any other mount is held by path alone. */
#ifndef HOLDFAST_RESOURCES_OCF_AGENT_MOUNT_H
#define HOLDFAST_RESOURCES_OCF_AGENT_MOUNT_H

#include "resources/types/ocf/actions.h"

/* Record the mount point and the device in `undo`. Looking them up at lease expiry could wait for a
 * disk or a server that is cut off, too. */
void agent_mount_record_paths(const struct instance *in, struct hold *undo);
/* After a start, record whether the mounted device belongs to this resource alone. That cannot be
 * determined once the parameter `directory` is unmounted. */
void agent_mount_record_ownership(const struct instance *in);
/* Unmount remaining mounts of the resource's device after the agent's stop, without force. Returns
 * NULL if the kernel has released the device, else an error message. Blocks. */
const char *agent_mount_release(const struct instance *in);
/* Fill in a cleanup record for the agent's mount; false if it is gone or must not be forced. */
bool agent_mount_find(const struct instance *in, const struct hold *undo, struct hold *ret);
/* Force the unmount of the recorded mount, if any, and block until it is gone. If the guardian
 * process kills the driver meanwhile, the guardian finishes the unmount. */
void agent_mount_force_unmount(const struct instance *in);

#endif
