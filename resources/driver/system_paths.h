/* Finds the paths that the system needs or mounts itself, and that Holdfast must therefore never
 * unmount (resources/guardian/cleanup/mount.h). A driver that uses this file needs libblkid.
 * Blocks. */
#ifndef HOLDFAST_RESOURCES_DRIVER_SYSTEM_PATHS_H
#define HOLDFAST_RESOURCES_DRIVER_SYSTEM_PATHS_H

#include "resources/driver/driver.h"

/* Return whether the canonical `path` is or contains a path that the system or Holdfast needs. */
bool machine_needs_path(const struct driver *d, const char *path);
/* Return whether /etc/fstab automatically mounts the block device `device` or the file `image`. */
bool machine_fstab_mounts(dev_t device, const char *image, struct arena *a);
/* Get the canonical path of a path, or of a tag such as UUID=...; NULL if there is no such thing.
 */
const char *machine_resolve_device(const char *device, struct arena *a);

#endif
