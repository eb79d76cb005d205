/* Resolves, checks and creates the mount point (property Directory) of a "File System". */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_DIRECTORY_H
#define HOLDFAST_RESOURCES_FILESYSTEM_DIRECTORY_H

#include "resources/driver/driver.h"

/* Get the canonical path of Directory, which lives as long as the call, and make the directory if
 * it is missing. Refuses a directory that the machine or Holdfast needs: killing its users would
 * crash the machine, and Holdfast's own files would keep it busy. */
enum driver_outcome directory_prepare(struct driver *d, const char **ret);
/* Check, without creating it, that directory_prepare() could create the mount point. */
enum driver_outcome directory_check_creatable(struct driver *d, bool is_bind);

#endif
