/* Lists a namespace's mounts, and finds those of a resource's cleanup record (mount.h). Reads only
 * /proc and /dev, so a file system that hangs does not block it. Usable in any process. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_MOUNT_TABLE_H
#define HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_MOUNT_TABLE_H

#include "base/value.h"
#include "resources/guardian/cleanup/holds.h"

enum mount_role {
    MOUNT_FOREIGN,
    MOUNT_HELD,  /* The resource's file system, or a copy of its mount. */
    MOUNT_ON_TOP /* Mounted on top of the resource's file system, directly or not. */
};

struct mount_entry {
    int id, parent;
    dev_t device;     /* Device number of the mount's superblock. */
    const char *root; /* The directory of the file system that is seen at `point`. */
    const char *point;
    const char *type, *source;
    bool read_only;
    bool unshared; /* NFS with nosharecache: only its bind mounts share its superblock. */
    enum mount_role role;
};

struct mount_table {
    struct mount_entry *entries;
    size_t count;
};

/* Read a mountinfo file of proc(5), at `path` below the directory `at` as for openat(). The table
 * lives in `a`. False with errno. */
bool mount_table_read(int at, const char *path, struct arena *a, struct mount_table *ret);
/* Get the mount that is seen at the directory `point`; NULL if that is no mount point. */
const struct mount_entry *mount_table_at(const struct mount_table *t, const char *point);
/* Get the mount that the absolute, canonical `path` lies on; NULL if `t` has none. */
const struct mount_entry *mount_table_containing(const struct mount_table *t, const char *path);
/* Find the mount that the driver has made for `hold`, in the table of the driver's namespace. */
const struct mount_entry *mount_table_find(const struct mount_table *t, const struct hold *hold);
/* Mark the mounts in `t`, of any namespace, that the cleanup record `hold` covers. `made` is from
 * mount_table_find(), and may be NULL. Returns how many mounts were marked. */
size_t mount_table_mark_held_mounts(struct mount_table *t, const struct hold *hold,
                                    const struct mount_entry *made);

/* Return whether `m` is a mount of the block device `device`, which may be 0: none. */
bool mount_is_of_device(const struct mount_entry *m, dev_t device);
/* Get the id of the mount that `path` (below `at`) leads to, without asking its file system; -1 if
 * the path leads nowhere. */
int mount_id_at(int at, const char *path);
/* Return whether `path` is `dir` or lies below it. Both are absolute and canonical. */
bool path_is_within(const char *path, const char *dir);
/* Return whether `path` is, or lies below, one of the strings of the array `directories`. */
bool path_is_within_any(const char *path, const struct value *directories);

/* Return whether `m` shows a part of a file system that is not mounted in `t` otherwise, as the
 * volume of a container does. */
bool mount_is_from_outside(const struct mount_table *t, const struct mount_entry *m);
/* Return whether `m` is a writable mount of a network or cluster file system. */
bool mount_is_shared_storage(const struct mount_entry *m);
/* Get a shared-storage mount point that process `pid` sees; NULL: none. A kill flushes the
 * process's files there and frees their locks, but a freeze does neither. */
const char *mount_table_find_shared_storage(pid_t pid, struct arena *a);

#endif
