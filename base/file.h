/* Reads and replaces small files.
 *
 * A function that fails returns false, or -1, and sets errno. All functions block while the storage
 * hangs. None uses threads or libuv, so a guardian may call them after its fork. Any thread. */
#ifndef HOLDFAST_BASE_FILE_H
#define HOLDFAST_BASE_FILE_H

#include <sys/types.h>

#include "base/bytes.h"

/* Read at most `size` - 1 bytes with one read(), append a NUL, and return the length. On failure
 * `text` is empty. Like file_read_line() and file_read_number(), this allocates no memory. */
[[nodiscard]] ssize_t file_read_prefix(const char *path, char *text, size_t size);
/* Like file_read_prefix(), but keep only the first line, without its newline. */
[[nodiscard]] bool file_read_line(const char *path, char *text, size_t size);
/* Read the decimal number that the file begins with. EINVAL: it begins with something else. */
[[nodiscard]] bool file_read_number(const char *path, uint64_t *ret);
/* Get the rest of the first line that begins with `prefix`. `size` must suffice for that whole
 * line. ENODATA: there is no such line. */
[[nodiscard]] bool file_find_line(const char *path, const char *prefix, char *text, size_t size);

/* Append a whole file to `out`. EFBIG: `out` has grown beyond `bytes_max`. What was read before a
 * failure stays in `out`. `flags` are further flags for open(). */
[[nodiscard]] bool file_load(const char *path, int flags, size_t bytes_max, struct bytes *out);
[[nodiscard]] bool file_load_fd(int fd, size_t bytes_max, struct bytes *out);

/* Write all of `data`, continuing after signals and short writes. */
[[nodiscard]] bool file_write_all(int fd, const void *data, size_t len);
/* Write a setting to an existing file in /proc or /sys. */
[[nodiscard]] bool file_write_setting(const char *path, const char *text);
/* Make the contents of a file, or the entries of a directory, durable. */
[[nodiscard]] bool file_sync(const char *path);

/* How much of a file that was just replaced survives a power cut. */
enum file_durability {
    FILE_SYNC_CONTENTS,  /* Either the old or the new contents survive. */
    FILE_SYNC_DIRECTORY, /* The new contents survive: the directory is synced, too. */
    FILE_SYNC_NOTHING,   /* The file may be empty after the power cut. */
};

struct file_options {
    /* Suffix for the temporary file's name; with a fixed name, crashes leave at most one such file.
     * NULL: use a unique name, so several processes may write at once. */
    const char *suffix;
    int flags;   /* For open() with `suffix`: O_NOFOLLOW, or O_EXCL (removes a stale file first). */
    mode_t mode; /* Permissions; 0 means 0600. The umask applies only if `suffix` is set. */
    const uid_t *owner; /* The new file's owner; NULL: this process's user. */
    bool keep_existing; /* If the file exists, leave it alone, and succeed. */
    enum file_durability durability;
};

/* Replace a file atomically: a reader sees the old contents or the new ones. On failure the old
 * file stays, unless only the sync of the directory has failed. */
[[nodiscard]] bool file_replace(const char *path, const void *data, size_t len,
                                struct file_options options);

/* Return whether `path` is a directory, not a link, that only this user can write to. */
bool file_is_private_directory(const char *path);
/* Return whether both paths exist and lead to the same file, following links. */
bool file_is_same(const char *one, const char *other);

#endif
