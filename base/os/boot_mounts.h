/* Finds out whether a mount comes back after a boot. Reads files, and may block. Any thread. */
#ifndef HOLDFAST_BASE_OS_BOOT_MOUNTS_H
#define HOLDFAST_BASE_OS_BOOT_MOUNTS_H

/* Return whether /etc/fstab, an enabled mount unit, an automounter or a container's engine mounts
 * the canonical path `point`. `root` is "", or for tests a directory with the system's files. */
bool mount_returns_after_boot(const char *root, const char *point);

#endif
