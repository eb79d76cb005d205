/* Finds the mount that a directory is on, and judges its options. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_SHARE_MOUNT_H
#define HOLDFAST_NODE_QUORUM_WITNESS_PAIR_STORES_SHARE_MOUNT_H

#include <limits.h>

struct share_mount {
    char type[32];   /* "": the mount was not found. */
    char server[64]; /* A numeric address, or "". */
    bool is_nfs, is_smb;
    char point[PATH_MAX];
    const char *unsafe_option; /* Static; NULL: none. */
};

struct share_mount share_mount_of(int fd);

#endif
