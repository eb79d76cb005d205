/* Reads what is on the block device of a "File System", before its disk is reserved. Blocks. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_CONTENT_H
#define HOLDFAST_RESOURCES_FILESYSTEM_CONTENT_H

#include "resources/types/filesystem/source.h"

struct content {
    bool fits; /* The device has a file system that matches the property Type. */
    /* Why a disk reservation cannot protect the file system (a static string), or NULL. */
    const char *obstacle;
};

struct content detect_filesystem_on_device(struct driver *d, const struct source *s);

#endif
