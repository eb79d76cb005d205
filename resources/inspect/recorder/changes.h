/* Watches the directories of a service's configuration, to learn that a reload may follow. An
 * inotify watch does not keep a mount busy. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_CHANGES_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_CHANGES_H

#include "resources/guardian/cleanup/mount_table.h"
#include "resources/inspect/recorder/notes.h"

enum change { CHANGE_WRITTEN, CHANGE_CREATED, CHANGE_REMOVED };

struct changes {
    int fd; /* Readable when there is a change; -1: nothing can be watched. */
    struct watched_directory *by_watch, *by_path;
};

void changes_open(struct changes *c);
void changes_close(struct changes *c);
/* Watch the directories of the files that a service has loaded, and those that it has listed. */
void changes_watch(struct changes *c, const struct notes *n, const struct mount_table *mounts);
/* Call `on_change` for the next changes. `path` lies in `dir`. */
void changes_read(struct changes *c,
                  void (*on_change)(const char *dir, const char *path, enum change what,
                                    void *data),
                  void *data);
/* Return whether `p` may be configuration, which a reload would read again. */
bool path_may_be_reloaded(const struct noted_path *p);

#endif
