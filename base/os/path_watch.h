/* Notices that a file was deleted, replaced or moved away, alone or with its directory. The check
 * reads the name that the kernel has in memory, so a disk that hangs does not block it. */
#ifndef HOLDFAST_BASE_OS_PATH_WATCH_H
#define HOLDFAST_BASE_OS_PATH_WATCH_H

/* A zeroed struct watches nothing. */
struct path_watch {
    char *name; /* The file's path in /proc/self/fd when the watch began. */
    int fd;
};

/* Watch the file that is at `path` now, instead of the former one. It may be a socket or a symbolic
 * link. If there is no such file, `w` is unchanged. May wait for the disk. */
void path_watch_set(struct path_watch *w, const char *path);
void path_watch_release(struct path_watch *w);
bool watched_file_has_vanished(const struct path_watch *w);

#endif
