/* Reads the events of the fanotify groups, and finds the paths that they name. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_FILE_EVENTS_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_FILE_EVENTS_H

#include <limits.h>
#include <sys/statfs.h>

#include "resources/inspect/recorder/sources.h"

enum { FILE_EVENTS_PER_BATCH = 4096 };

struct file_event {
    pid_t pid;
    unsigned use;      /* Bits of enum record_use. */
    const char *path;  /* NULL until file_events_find_path() has found it. */
    const void *place; /* The kernel's record with a directory's handle and a name, or NULL. */
};

/* A zeroed struct is valid. */
struct file_events {
    struct file_event batch[FILE_EVENTS_PER_BATCH];
    unsigned count;
    bool is_cut;         /* More events may be waiting. */
    bool has_overflowed; /* The kernel has dropped events before those of this batch. */
    struct arena arena;  /* Of the batch. */
    struct {
        char *point;
        fsid_t id;
    } mounts[SOURCES_MOUNTS_MAX];
    unsigned mount_count;
    /* Events with handles get no path. LXC forbids that even to a container that has fanotify. */
    bool handles_are_refused;
    struct known_directory *directories;
};

/* Set the mount points through which handles are resolved. `points` is an array of strings. */
void file_events_set_mounts(struct file_events *f, const struct value *points);
/* Return whether the file system of `m` is that of the root, or of one of those mount points. */
bool file_events_cover(const struct file_events *f, const struct mount_table *mounts,
                       const struct mount_entry *m);
/* Replace the batch by the next events. Events of one group keep their order. */
void file_events_read(struct file_events *f, const int groups[GROUP_COUNT]);
/* Get the path of an event of the batch, valid as long as that; NULL if its directory is gone. */
const char *file_events_find_path(struct file_events *f, struct file_event *e);
/* Forget the cached paths of directories, which may have been renamed. */
void file_events_forget_directories(struct file_events *f);
void file_events_release(struct file_events *f);

/* Read a link of /proc to an open file. Returns false unless it is an absolute path.
 * `ret_is_deleted` says that the file has lost this name. */
bool read_file_link(int at, const char *name, char ret[PATH_MAX], bool *ret_is_deleted);

#endif
