/* Follows this node's mounts. It reads only /proc, so a file server that hangs does not block it.
 * Loop thread. */
#ifndef HOLDFAST_NODE_SERVICES_EXECUTOR_MOUNTS_H
#define HOLDFAST_NODE_SERVICES_EXECUTOR_MOUNTS_H

#include <stdint.h>
#include <uv.h>

struct mounts;
struct replica;

enum storage {
    STORAGE_OWN_DISK,
    STORAGE_SHARED, /* A file server, a cluster file system, or a volume of this node's container.
                     */
    STORAGE_MEMORY,
    STORAGE_AUTOMOUNT, /* The first access will mount something here. */
};

/* The texts are borrowed until the next loop iteration or mounts_refresh(). */
struct mount {
    const char *point, *type, *source;
    enum storage storage;
    /* The replica's index when the mount appeared; 0: before mounts_open(), or by an automount. */
    uint64_t seen_index;
};

/* `changed` is called after each mount and unmount. */
struct mounts *mounts_open(uv_loop_t *loop, struct replica *replica, void (*changed)(void *data),
                           void *data);
void mounts_close(struct mounts *m);
void mounts_free(struct mounts *m); /* Call this when the loop has ended. */

/* Take in the changes of which the loop has not told yet. */
void mounts_refresh(struct mounts *m);
/* Get the mount on which the canonical `path` lies. If no mount is known, as in a chroot, that is
 * an own disk at "/". */
struct mount mounts_find(const struct mounts *m, const char *path);

#endif
