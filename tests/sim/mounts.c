/* Replaces node/services/executor/mounts.c: a machine has nothing but its own disk. */
#include "node/services/executor/mounts.h"

struct mounts *mounts_open(uv_loop_t *, struct replica *, void (*)(void *), void *)
{
    return nullptr;
}

void mounts_close(struct mounts *) {}

void mounts_free(struct mounts *) {}

void mounts_refresh(struct mounts *) {}

struct mount mounts_find(const struct mounts *, const char *)
{
    return (struct mount){"/", "ext4", "/dev/sda1", STORAGE_OWN_DISK, 0};
}
