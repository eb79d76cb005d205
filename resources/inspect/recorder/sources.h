/* The kernel's queues from which the recorder process learns who opens which file.
 *
 * The daemon opens the queues and turns them on just before it orders a start. The kernel then
 * collects events, whether or not the recorder process runs. No queue can block the process that
 * causes an event: a full queue drops it. Nothing here reads from a disk or asks a file server. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_SOURCES_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_SOURCES_H

#include <stddef.h>
#include <stdint.h>

#include "resources/guardian/cleanup/mount_table.h"

enum { SOURCES_RINGS_MAX = 250, SOURCES_MOUNTS_MAX = 32 };

enum source_group {
    /* Events name a directory by its file handle. They hold no reference to a mount. */
    GROUP_OF_HANDLES,
    /* Events carry an open file, and keep its mount busy until they are read. Only for a root file
     * system that offers no handles, such as overlayfs or a btrfs subvolume. */
    GROUP_OF_DESCRIPTORS,
    GROUP_COUNT
};

/* A perf event for each CPU reports forks, exits and new cgroups, and samples page faults to learn
 * the cgroups of processes that exit soon. Without `ring_count`, only /proc is left. */
struct record_sources {
    int groups[GROUP_COUNT]; /* fanotify groups. */
    uint32_t ring_count, ring_bytes;
    int rings[SOURCES_RINGS_MAX];
    void *maps[SOURCES_RINGS_MAX]; /* A page of control data, then `ring_bytes`. */
};

/* Open the queues, turned off. Returns 0 or an errno; EPERM without CAP_SYS_ADMIN. */
int record_sources_open(struct record_sources *ret);
/* Close the queues. The last close of a group waits some milliseconds for the kernel. */
void record_sources_close(struct record_sources *s);

/* Turn the queues on for the local file systems of `mounts`, except those at or below the
 * directories `skipped`, which end with NULL. Calling it again adds new mounts. `ret_points` gets
 * the mount points of GROUP_OF_HANDLES, borrowed from `mounts`, and then NULL. Returns false if the
 * root file system cannot be watched. */
bool record_sources_turn_on(const struct record_sources *s, const struct mount_table *mounts,
                            const char *const *skipped,
                            const char *ret_points[SOURCES_MOUNTS_MAX + 1]);
void record_sources_turn_off(const struct record_sources *s);

/* Pass the queues over a Unix socket, as its first message. Both return false on failure. */
bool record_sources_send(const struct record_sources *s, int socket);
bool record_sources_receive(int socket, struct record_sources *ret);

/* Return whether looking up `path` stays on local file systems, and so needs no server. */
bool path_is_on_local_mounts(const struct mount_table *mounts, const char *path);

#endif
