/* Resolves the property Device of a "File System" on this machine. Blocks. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_SOURCE_H
#define HOLDFAST_RESOURCES_FILESYSTEM_SOURCE_H

#include "resources/driver/driver.h"
#include "resources/guardian/cleanup/mount_table.h"

/* The strings are valid until the current driver call returns. */
struct source {
    const char *name; /* For mount(8): the path of the block device, or else Device. */
    const char *type; /* The file system type; "": mount(8) detects it. */
    dev_t device;     /* 0: the source is not a block device. */
    bool is_bind, is_image;
    bool is_unique;    /* No other disk has the same label or UUID; this was checked. */
    const char *doubt; /* A disk fencing problem to quote if the start fails, or NULL. */
    /* For an image file that is not mounted yet, a descriptor of its new loop device; else -1. The
     * kernel detaches the image when this is closed and the device is not mounted. */
    int loop;
};

/* Resolve the property Device into `ret`, or fail. An image file gets no loop device here. */
enum driver_outcome source_locate(struct driver *d, struct source *ret);
/* Like source_locate(), and give an image its loop device. `mounts` are those of the
 * machine. */
enum driver_outcome source_locate_and_attach(struct driver *d, const struct mount_table *mounts,
                                             struct source *ret);
/* Get the block device that the property Device resolves to now, attaching nothing; or NULL. */
const char *source_block_device(struct driver *d, const struct mount_table *mounts);
bool source_matches_mount(const struct source *s, const struct mount_entry *m);
/* Drop what the kernel has cached of the block device, since other nodes have written to it. */
enum driver_outcome source_drop_cache(const struct source *s);
/* Drop the cache, and set `s->type` if it is "". The device must not be mounted. */
enum driver_outcome source_detect_fs_type(struct driver *d, struct source *s);

#endif
