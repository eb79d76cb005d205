/* The kernel's queues from which the recorder process learns who opens or writes which file.
 *
 * The daemon opens the queues and turns them on before it orders a start. The kernel then
 * collects events, whether or not the recorder process runs. No queue can block the process that
 * causes an event: a full queue drops it. Nothing here reads from a disk or asks a file server. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_SOURCES_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_SOURCES_H

#include <stddef.h>
#include <stdint.h>

#include "resources/guardian/cleanup/mount_table.h"

enum { SOURCES_RINGS_MAX = 248, SOURCES_MOUNTS_MAX = 32 };

enum source_group {
    /* Events name a directory by its file handle. They hold no reference to a mount. */
    GROUP_OF_HANDLES,
    /* Events carry an open file, and keep its mount busy until they are read. Only for a root file
     * system that offers no handles, such as overlayfs or a btrfs subvolume. */
    GROUP_OF_DESCRIPTORS,
    GROUP_COUNT
};

enum source_purpose {
    SOURCE_OPENS,  /* On only during starts and reloads. */
    SOURCE_WRITES, /* Always on. Memory file systems are left out. */
    SOURCE_COUNT
};

constexpr unsigned GROUPS_IN_ALL = SOURCE_COUNT * GROUP_COUNT;

/* A perf event for each CPU reports forks, exits and new cgroups, and samples page faults to learn
 * the cgroups of processes that exit soon. Without `ring_count`, only /proc is left. */
struct record_sources {
    int groups[SOURCE_COUNT][GROUP_COUNT]; /* fanotify groups. */
    uint32_t ring_count, ring_bytes;
    int rings[SOURCES_RINGS_MAX];
    void *maps[SOURCES_RINGS_MAX]; /* A page of control data, then `ring_bytes`. */
};

/* Open the queues, turned off. Returns 0 or an errno; EPERM without CAP_SYS_ADMIN. */
int record_sources_open(struct record_sources *ret);
/* Close the queues. The last close of a group waits some milliseconds for the kernel. */
void record_sources_close(struct record_sources *s);

/* Set the role MOUNT_HELD for the mounts that the cluster has made, or that lie at or below one of
 * the directories `points`. */
void mounts_mark_cluster_storage(struct mount_table *mounts, const struct value *points,
                                 struct arena *a);
/* Turn the queues of one purpose, and those of the forks, on for the local file systems of `mounts`
 * whose role is MOUNT_FOREIGN. Calling it again adds new mounts. `ret_points`, an array in `a`,
 * gets the mount points of GROUP_OF_HANDLES. Returns false if the root file system cannot be
 * watched. */
bool record_sources_turn_on(const struct record_sources *s, enum source_purpose purpose,
                            const struct mount_table *mounts, struct arena *a,
                            struct value *ret_points);
void record_sources_turn_off_opens(const struct record_sources *s);

/* Get the events that a group reports, as a mask of fanotify. */
uint64_t source_events(enum source_purpose purpose, enum source_group group);

/* Pass the queues over a Unix socket, as its first message. Both return false on failure. */
bool record_sources_send(const struct record_sources *s, int socket);
bool record_sources_receive(int socket, struct record_sources *ret);

/* Return whether looking up `path` stays on local file systems, and so needs no server. */
bool path_is_on_local_mounts(const struct mount_table *mounts, const char *path);

#endif
