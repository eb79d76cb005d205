/* Decides which of the files that one service writes are data, and keeps its data places: the
 * topmost directories with such files.
 *
 * An event only names a suspect. The verdict comes a moment later, from the file as it is then, so
 * a temporary file is gone by that time. A file is data if it is not empty, is no log or cache, and
 * is kept open for writing or has changed since the service was ready. A file on a server or on
 * the cluster's storage is never touched, and is judged by its name alone.
 *
 * Times are by clock_slewed_ms(). The functions block while a local disk hangs. One thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_WRITTEN_DATA_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_WRITTEN_DATA_H

#include "base/bytes.h"
#include "resources/inspect/recorder/mutes.h"

/* A directory of the node, which the service sees at `own`. */
struct service_volume {
    char *own, *path;
    struct service_volume *next;
};

/* A zeroed struct with the first four members is valid. The caller sets the public ones. */
struct written_data {
    /* The node's mounts. Those with a role other than MOUNT_FOREIGN are the cluster's storage. */
    const struct mount_table *mounts;
    const struct file_events *events; /* Tells which file systems cause events. */
    /* A place has got data, or has lost it all. One place may lie within another. */
    void (*on_place)(const char *path, bool has_data, void *data);
    void *data;
    uint64_t ready_ms;            /* Earlier writes belong to the start. 0: it is not ready yet. */
    const struct value *accepted; /* Null, or paths that get a place apart from their parents'. */
    bool is_guest;                /* Each file is a disk image, and so a place of its own. */

    struct suspect *suspects;
    struct known_place *places;
    struct service_volume *volumes;
    uint64_t recheck_ms;
};

/* Note that the service has written to a file, whose path is as the node or the service sees it. */
void written_data_note(struct written_data *w, const char *path, struct mute mute);
/* Search below a directory for files that have changed since `since_ms`, because events were lost.
 * Null stands for the service's volumes. */
void written_data_search(struct written_data *w, const char *directory, uint64_t since_ms);
/* Learn the volumes of the service's processes, which `pids` has as pid_t. If `with_files`, also
 * judge the files that they have open for writing. Volumes that cause no events are searched. */
void written_data_visit(struct written_data *w, const struct bytes *pids, bool with_files);
/* Take over a place of an earlier run, without announcing it. It lasts while it has any data. */
void written_data_inherit(struct written_data *w, const char *path);
/* Judge the suspects that are due, or with `is_final` all. Returns when to call it again;
 * UINT64_MAX: not before the next note. */
uint64_t written_data_judge(struct written_data *w, bool is_final);
void written_data_release(struct written_data *w);

#endif
