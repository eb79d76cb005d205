#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_BYTES_MIN = 16384 };

static bool close_keeping_errno(int fd, bool result)
{
    int error = errno;

    close(fd);
    errno = error;
    return result;
}

static bool fail_with_errno(int error)
{
    errno = error;
    return false;
}

ssize_t file_read_prefix(const char *path, char *text, size_t size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, text, size - 1) : -1;

    if (fd >= 0)
        close_keeping_errno(fd, true);
    text[len > 0 ? len : 0] = '\0';
    return len;
}

bool file_read_line(const char *path, char *text, size_t size)
{
    ssize_t len = file_read_prefix(path, text, size);

    text[strcspn(text, "\n")] = '\0';
    return len >= 0;
}

bool file_read_number(const char *path, uint64_t *ret)
{
    char text[32];

    return file_read_line(path, text, sizeof text) &&
           (sscanf(text, "%" SCNu64, ret) == 1 || fail_with_errno(EINVAL));
}

bool file_find_line(const char *path, const char *prefix, char *text, size_t size)
{
    FILE *file = fopen(path, "re");
    size_t len = strlen(prefix);
    bool found = false, at_start = true;

    if (file == NULL)
        return false;
    while (!found && fgets(text, (int)size, file) != NULL) {
        found = at_start && strncmp(text, prefix, len) == 0;
        at_start = strchr(text, '\n') != NULL;
    }
    int error = ferror(file) ? errno : ENODATA;
    fclose(file);
    if (!found)
        return fail_with_errno(error);
    text[strcspn(text, "\n")] = '\0';
    memmove(text, text + len, strlen(text + len) + 1);
    return true;
}

bool file_load_fd(int fd, size_t bytes_max, struct bytes *out)
{
    while (out->len <= bytes_max) {
        uint8_t *end = bytes_reserve(out, READ_BYTES_MIN);
        ssize_t n = read(fd, end, out->size - out->len);

        if (n > 0)
            out->len += (size_t)n;
        else if (n == 0 || errno != EINTR)
            return n == 0;
    }
    return fail_with_errno(EFBIG);
}

bool file_load(const char *path, int flags, size_t bytes_max, struct bytes *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | flags);

    return fd >= 0 && close_keeping_errno(fd, file_load_fd(fd, bytes_max, out));
}

bool file_write_all(int fd, const void *data, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = write(fd, (const char *)data + done, len - done);

        if (n > 0)
            done += (size_t)n;
        else if (n == 0 || errno != EINTR)
            return fail_with_errno(n == 0 ? ENOSPC : errno);
    }
    return true;
}

bool file_write_setting(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);

    return fd >= 0 && close_keeping_errno(fd, write(fd, text, strlen(text)) > 0);
}

bool file_sync(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    return fd >= 0 && close_keeping_errno(fd, fsync(fd) == 0);
}

static int open_temporary_file(char *name, const struct file_options *o)
{
    if (o->suffix == NULL)
        return mkostemp(name, O_CLOEXEC);
    if ((o->flags & O_EXCL) != 0)
        unlink(name);
    return open(name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | o->flags,
                o->mode != 0 ? o->mode : 0600);
}

static bool write_temporary_file(int fd, const void *data, size_t len, const struct file_options *o)
{
    ssize_t written = write(fd, data, len);

    if (written != (ssize_t)len)
        return fail_with_errno(written < 0 ? errno : ENOSPC);
    if (o->suffix == NULL && o->mode != 0 && fchmod(fd, o->mode) != 0)
        return false;
    if (o->owner != NULL && *o->owner != geteuid() && fchown(fd, *o->owner, (gid_t)-1) != 0)
        return false;
    return o->durability == FILE_SYNC_NOTHING || fsync(fd) == 0;
}

static bool install_temp_file(const char *name, const char *path, const struct file_options *o)
{
    if (!o->keep_existing)
        return rename(name, path) == 0;
    return (link(name, path) == 0 || errno == EEXIST) && unlink(name) == 0;
}

bool file_replace(const char *path, const void *data, size_t len, struct file_options options)
{
    const char *suffix = options.suffix != NULL ? options.suffix : "~XXXXXX";
    char name[PATH_MAX];

    if (snprintf(name, sizeof name, "%s%s", path, suffix) >= (int)sizeof name)
        return fail_with_errno(ENAMETOOLONG);
    int fd = open_temporary_file(name, &options);
    if (fd >= 0 && close_keeping_errno(fd, write_temporary_file(fd, data, len, &options)) &&
        install_temp_file(name, path, &options))
        return options.durability != FILE_SYNC_DIRECTORY || file_sync(dirname(name));
    int error = errno;
    /* Also remove a stale temporary file that cannot be opened: it would block every retry. */
    if (fd >= 0 || options.suffix != NULL)
        unlink(name);
    return fail_with_errno(error);
}

bool file_is_private_directory(const char *path)
{
    struct stat s;

    if (lstat(path, &s) != 0)
        return false;
    errno = EPERM;
    return S_ISDIR(s.st_mode) && s.st_uid == geteuid() && (s.st_mode & 022) == 0;
}

bool file_is_same(const char *one, const char *other)
{
    struct stat a, b;

    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}
