#include "resources/os/logs/rotate.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "resources/os/logs/owner.h"

/* Bytes held in memory at a time. */
enum { PART_BYTES = 64 << 10 };

/* Copy the log from offset `at` to its end. Services may go on writing, so copy at most twice
 * `most` bytes. */
static int copy_tail(int from, uint64_t at, uint64_t most, int to)
{
    char *part = xmalloc(PART_BYTES);
    uint64_t end = at + 2 * most;
    int error = 0;

    while (error == 0 && at < end) {
        ssize_t n = pread(from, part, PART_BYTES, (off_t)at);

        if (n < 0 && errno != EINTR)
            error = errno;
        if (n == 0)
            break;
        if (n > 0) {
            error = file_write_all(to, part, (size_t)n) ? 0 : errno;
            at += (uint64_t)n;
        }
    }
    free(part);
    return error;
}

/* Return whether the file takes much space. After the log was emptied, a service that writes
 * without O_APPEND goes on at its old position. That leaves a hole in the file, which takes no
 * space. */
static bool exceeds_disk_usage(const struct stat *st, uint64_t most)
{
    return S_ISREG(st->st_mode) && (uint64_t)st->st_size > most &&
           (uint64_t)st->st_blocks * 512 > most;
}

static void record_truncation(const char *path)
{
    char *link = log_sidecar_path(path, LOG_CUT);

    /* If the link cannot be made, the rotated file still shows that the log was truncated. */
    if (log_has_sidecar(path, LOG_FINGERPRINTS))
        (void)!symlink("cut", link);
    free(link);
}

int log_rotate(const char *path, uint64_t most)
{
    int fd = open(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC), to, error;
    struct stat st;
    char *old;

    if (fd < 0)
        return 0; /* The file is gone. */
    if (fstat(fd, &st) != 0 || !exceeds_disk_usage(&st, most)) {
        close(fd);
        return 0;
    }
    old = xasprintf("%s" LOG_ROTATED, path);
    to = open(old, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0640);
    error = to < 0 ? errno : copy_tail(fd, (uint64_t)st.st_size - most, most, to);
    record_truncation(path);
    if (ftruncate(fd, 0) != 0 && error == 0)
        error = errno;
    /* An empty file takes no space, and still shows readers that the log was truncated. */
    if (to >= 0 && error != 0 && ftruncate(to, 0) != 0)
        unlink(old);
    if (to >= 0)
        close(to);
    free(old);
    close(fd);
    return error;
}
