/* Cleanup records ("holds", holds.h) for mounts. hold->path is the canonical mount point.
 *
 * A hold with a block device covers every mount of that device on the machine, in all mount
 * namespaces, and all that is mounted on these. So a driver takes it only for a device that nothing
 * else on the machine uses. A hold without a device (a network file system, a bind mount) covers
 * what is mounted at its path, and copies of that mount in other namespaces.
 *
 * Invariant: a hold with a device is gone only when the kernel has released the device. An empty
 * mount point proves nothing: a detached mount that is still in use, or a copy in a container, goes
 * on writing. Nothing is ever unmounted lazily, for the same reason.
 *
 * Any process of root that has one thread. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_MOUNT_H
#define HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_MOUNT_H

#include "resources/guardian/cleanup/holds.h"
#include "resources/guardian/cleanup/mount_users.h"

/* hold->mount.flags */
enum {
    /* The file system can be shut down, and recovers from that as from a power cut. */
    HOLD_MOUNT_SHUTS_DOWN = 1,
    /* MNT_FORCE may abort calls that wait for the file server, unless that hits other mounts. */
    HOLD_MOUNT_NETWORK = 2,
    /* The device number may be reused after the unmount, as with a loop device. So the cleanup
     * record applies only while the device's sequence number equals hold->mount.disk_sequence. */
    HOLD_MOUNT_LOOP = 4,
    HOLD_MOUNT_VACANT = 8, /* The device vanished in maintenance; only the path is recorded. */
};

/* Fill in a cleanup record for a mount. `node` is the device path, or NULL. False with errno. */
bool hold_mount_init(struct hold *ret, const char *point, const char *node, uint32_t flags);
/* Get the path of the block device; "" if there is none. Borrowed from `hold`. */
const char *hold_mount_device_path(const struct hold *hold);
/* Return whether the block device is mounted, or in another exclusive use such as fsck. */
bool hold_mount_device_is_busy(const struct hold *hold);

/* Send `signal` (0: none) to the processes that use the file system recorded in `hold`. */
struct mount_users hold_mount_signal_users(const struct hold *hold, int signal);
/* Flush the cache while the file system is still mounted, so that the guardian can shut it down if
 * the lease expires. The guardian could not stop the writes of an unmount. Blocks. */
void hold_mount_flush(const struct hold *hold);
/* Try once to unmount all mounts of the file system in `hold`. Returns whether all are gone. Blocks
 * while the file system flushes its cache. */
bool hold_mount_unmount(const struct hold *hold);
/* Kill the processes that use the file system, and try once to unmount it. If a supervisor restarts
 * them at once, a block device's mount point is hidden under an empty tmpfs meanwhile. Does nothing
 * if there are no users. Returns whether all mounts are gone. Blocks. */
bool hold_mount_kill_users_and_unmount(const struct hold *hold);
/* Try once to release the file system by force: shut it down without writing anything, if it has
 * HOLD_MOUNT_SHUTS_DOWN, and thaw it then; kill its users; unmount it once they are gone. Returns
 * whether all is gone. May block, but not before the shutdown has taken effect. */
bool hold_mount_force_unmount(const struct hold *hold);

#endif
