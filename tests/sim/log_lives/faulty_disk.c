#include "tests/sim/log_lives/faulty_disk.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Atomic unsigned share, next;
static uint64_t *counted;

void disk_begin_faults(unsigned permille, unsigned seed, uint64_t *count)
{
    next = seed;
    counted = count;
    share = permille;
}

static bool fails(int error)
{
    unsigned state = atomic_fetch_add(&next, 1); /* Calls come from several threads. */

    if ((unsigned)rand_r(&state) % 1000 >= share)
        return false;
    __atomic_fetch_add(counted, 1, __ATOMIC_RELAXED);
    errno = error;
    return true;
}

#define INSTEAD __attribute__((visibility("default")))

INSTEAD int rename(const char *from, const char *to)
{
    if (strstr(from, "/open-") != NULL && fails(ENOSPC))
        return -1;
    return (int)syscall(SYS_rename, from, to);
}

INSTEAD int ftruncate64(int fd, off_t length)
{
    return fails(ENOSPC) ? -1 : (int)syscall(SYS_ftruncate, fd, length);
}

INSTEAD int unlink(const char *path)
{
    return fails(EIO) ? -1 : (int)syscall(SYS_unlink, path);
}
