/* The hold (resources/holds/mount.h) on what the agent Filesystem has mounted; a part of
 * last_resort.h.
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
void agent_mount_prepare(const struct instance *in, struct hold *undo);
/* Record after a start whether the device is the resource's own. Once `directory` is unmounted,
 * that cannot be found out any more. */
void agent_mount_record_ownership(const struct instance *in);
/* Unmount what is left of such a device after the agent's stop, without force. Returns NULL if the
 * kernel has released it, else a text for people. Blocks. */
const char *agent_mount_release(const struct instance *in);
/* Fill in a hold on the mount; false if nothing is left of it, or if it must not be held. */
bool agent_mount_find(const struct instance *in, const struct hold *undo, struct hold *ret);
/* Release the mount that is held, if there is one. Blocks until it is gone; if the guardian kills
 * the driver meanwhile, the guardian finishes the release. */
void agent_mount_force_unmount(const struct instance *in);

#endif
