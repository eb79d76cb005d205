#include "resources/types/vm/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/digest.h"

/* The UEFI variables of an Arm guest take 64 MiB. */
enum { TEXT_BYTES_MAX = 4 << 20, COPY_BYTES_MAX = 128 << 20, STEP_BYTES = 1 << 16 };

static bool close_with(int fd, bool result)
{
    int error = errno;

    close(fd);
    errno = error;
    return result;
}

static bool read_all(const char *path, int flags, size_t bytes_max, struct bytes *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
    ssize_t len;

    if (fd < 0)
        return false;
    while ((len = read(fd, bytes_reserve(out, STEP_BYTES), STEP_BYTES)) > 0 && out->len < bytes_max)
        out->len += (size_t)len;
    if (len > 0)
        errno = EFBIG;
    return close_with(fd, len == 0);
}

/* The directory may belong to the guests' user, so links in it are not followed. */
static bool replace(const char *path, const void *data, size_t len)
{
    char draft[PATH_MAX];
    int fd;

    snprintf(draft, sizeof draft, "%s.new", path);
    unlink(draft);
    fd = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return false;
    errno = ENOSPC; /* A short write sets none. */
    if (!close_with(fd, write(fd, data, len) == (ssize_t)len && fsync(fd) == 0) ||
        rename(draft, path) != 0)
        return false;
    fd = open(dirname(draft), O_RDONLY | O_CLOEXEC);
    return fd >= 0 && close_with(fd, fsync(fd) == 0);
}

const char *file_read(const char *path, struct arena *a)
{
    struct bytes all = BYTES_INIT;
    const char *text = NULL;

    if (read_all(path, 0, TEXT_BYTES_MAX, &all))
        text = arena_strndup(a, (const char *)all.data, all.len);
    bytes_release(&all);
    return text;
}

bool file_write(const char *path, const char *text)
{
    return replace(path, text, strlen(text));
}

bool file_copy(const char *from, const char *to)
{
    uint64_t version = file_version(from);
    struct bytes all = BYTES_INIT;
    bool done = read_all(from, O_NOFOLLOW | O_NONBLOCK, COPY_BYTES_MAX, &all);

    if (done && file_version(from) != version) {
        errno = EAGAIN;
        done = false;
    }
    done = done && replace(to, all.data, all.len);
    bytes_release(&all);
    return done;
}

uint64_t file_version(const char *path)
{
    struct stat s;

    if (stat(path, &s) != 0)
        return 0;
    const uint64_t facts[] = {s.st_ino, (uint64_t)s.st_size, (uint64_t)s.st_mtim.tv_sec,
                              (uint64_t)s.st_mtim.tv_nsec};
    return digest_bytes(facts, sizeof facts) | 1;
}
