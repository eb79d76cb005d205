/* Detects cheaply that no file in a directory was created, deleted or replaced, so that an idle
 * daemon need not wake a thread to check its files. It compares the change times of directories
 * that it holds open. inotify would do, too, but a user has few instances of it.
 *
 * A change time can miss something: a mount, a move further up the path, a change within the file
 * system's resolution. So a watch reports "unchanged" for at most DIR_WATCH_MS. One thread at a
 * time. */
#ifndef HOLDFAST_BASE_OS_DIR_WATCH_H
#define HOLDFAST_BASE_OS_DIR_WATCH_H

#include <stdint.h>

enum { DIR_WATCH_MS = 3000 };

/* A zeroed dir_watch is valid, and reports that the directories may have changed. */
struct dir_watch {
    int fds[2];
    bool is_open;
    uint64_t stamp;
    uint64_t quiet_until_ms;
};

/* Watch `dir`, and `other`, which is relative to `dir`. Call this just before each check of their
 * files. Blocks. */
void dir_watch_renew(struct dir_watch *w, const char *dir, const char *other);
/* Return whether the directories' entries are unchanged since dir_watch_renew(). Never blocks. */
bool dir_watch_is_unchanged(const struct dir_watch *w);
void dir_watch_release(struct dir_watch *w);

#endif
