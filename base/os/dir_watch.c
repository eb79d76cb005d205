#include "base/os/dir_watch.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/digest.h"

/* Hash the inodes and change times of the watched directories. Returns 0 if statx() fails. */
static uint64_t hash_directory_ctimes(const struct dir_watch *w)
{
    uint64_t stamp = 0;
    struct statx s;

    for (unsigned i = 0; i < 2; i++) {
        if (statx(w->fds[i], "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
                  STATX_CTIME | STATX_INO | STATX_NLINK, &s) != 0 ||
            (s.stx_mask & STATX_CTIME) == 0)
            return 0;
        const uint64_t facts[] = {stamp, s.stx_ino, s.stx_nlink, (uint64_t)s.stx_ctime.tv_sec,
                                  s.stx_ctime.tv_nsec};
        stamp = digest_bytes(facts, sizeof facts);
    }
    return stamp;
}

void dir_watch_renew(struct dir_watch *w, const char *dir, const char *other)
{
    uint64_t former = w->stamp;

    dir_watch_release(w);
    w->fds[0] = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    w->fds[1] = openat(w->fds[0], other, O_PATH | O_DIRECTORY | O_CLOEXEC);
    w->is_open = true;
    w->stamp = hash_directory_ctimes(w);
    /* Trust the ctimes only if the previous call saw the same ones: two changes in quick succession
     * may get the same ctime. */
    if (w->stamp != 0 && w->stamp == former)
        w->quiet_until_ms = clock_boot_ms() + DIR_WATCH_MS;
}

bool dir_watch_is_unchanged(const struct dir_watch *w)
{
    return clock_boot_ms() < w->quiet_until_ms && hash_directory_ctimes(w) == w->stamp;
}

void dir_watch_release(struct dir_watch *w)
{
    for (unsigned i = 0; w->is_open && i < 2; i++)
        if (w->fds[i] >= 0)
            close(w->fds[i]);
    *w = (struct dir_watch){0};
}
