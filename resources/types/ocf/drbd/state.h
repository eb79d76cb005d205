/* The state of a DRBD resource, from `drbdsetup events2 --now` of DRBD 8.4 or 9. */
#ifndef HOLDFAST_RESOURCES_OCF_DRBD_STATE_H
#define HOLDFAST_RESOURCES_OCF_DRBD_STATE_H

#include "base/value.h"

enum { DRBD_CONNECTIONS_MAX = 32 };

struct drbd_connection {
    const char *id, *name; /* DRBD 8.4 has one connection: id 0, name "peer". */
    bool is_connected, is_primary;
    bool has_disk;       /* Some volume of the peer is not diskless on purpose. */
    bool has_stale_disk; /* A peer volume with a disk is not known to be UpToDate. */
    bool has_lost_disk;  /* A peer volume's disk has failed, or is detached. */
    unsigned volume_count;
    /* The cluster node that matches the connection's name, or NULL. The caller fills it in. */
    const char *node;
};

struct drbd_state {
    bool is_primary;
    bool is_diskless; /* Some local volume has no disk. */
    unsigned count;
    struct drbd_connection connections[DRBD_CONNECTIONS_MAX];
};

/* Read the state of $DRBD_RESOURCE; on failure the result lists no connections. Strings are
 * allocated in the arena. Blocks. */
void drbd_state_read(struct arena *a, struct drbd_state *ret);

#endif
