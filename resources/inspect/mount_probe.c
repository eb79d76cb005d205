/* A process that waits for a FUSE server may be impossible to kill. The invariant is that at most
 * one such process exists for each mount, however often the mount is probed. It holds because a
 * child is only forked under the mount's lock, and keeps that lock until it exits. */
#include "resources/inspect/mount_probe.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/os/spawn.h"

enum { ANSWER_MS = 3000, LOCK_TRIES = 20, LOCK_PAUSE_MS = 50 };

/* Another survey may be probing the same mount just now. */
static bool take_lock(int lock)
{
    for (unsigned i = 0; i < LOCK_TRIES; i++) {
        if (flock(lock, LOCK_EX | LOCK_NB) == 0)
            return true;
        poll(NULL, 0, LOCK_PAUSE_MS);
    }
    return false;
}

static bool child_gets_answer(const char *mount_point, int lock)
{
    /* A hung child must not keep this process's output open: the daemon waits for its end. */
    const struct spawn_plan plan = {.input = SPAWN_NULL,
                                    .output = SPAWN_NULL,
                                    .errors = SPAWN_NULL,
                                    .passed = lock,
                                    .closes_others = true,
                                    .limit_ms = ANSWER_MS,
                                    .excuses_cpu_wait = true,
                                    .give_up_ms = SPAWN_DYING_MS};
    struct spawn child;

    if (spawn_fork(&child, &plan))
        _exit(statvfs(mount_point, &(struct statvfs){0}) != 0);
    return spawn_wait(&child, SPAWN_FOREVER) && !child.timed_out;
}

bool mount_responds(const struct mount_entry *m, const char *dir)
{
    char path[PATH_MAX];

    /* The lock is on an existing file from the second probe on, so an idle node writes nothing. */
    snprintf(path, sizeof path, "%s/mount-%jx.lock", dir, (uintmax_t)m->device);
    int lock = open(path, O_RDONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool responds = (lock < 0 || take_lock(lock)) && child_gets_answer(m->point, lock);

    if (lock >= 0)
        close(lock);
    return responds;
}
