/* Checks the properties of a "File System", as far as that needs no machine. Pure. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_FILESYSTEM_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_FILESYSTEM_H

#include "resources/schema/types.h"

/* Directories that no mount may hide, and directories that may contain no mount. NULL ends each. */
extern const char *const given_system_directories[], *const given_kernel_directories[];

/* Return whether `device` is a name for the file system to interpret, such as an NFS export. */
bool given_device_is_not_local_path(const char *device, const char *type, const char *options);

/* Validate Directory, Options, and the properties together. Each returns an error, or NULL. */
const char *given_check_mount_point(const char *text, struct arena *a);
const char *given_check_mount_options(const char *text, struct arena *a);
const char *given_check_mount_device(const struct type *t, const struct value *properties,
                                     struct arena *a);

#endif
