#include "resources/types/vm/file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/file.h"

/* Each recorded snapshot has the guest's XML. The UEFI variables of an Arm guest take 64 MiB. */
enum { TEXT_BYTES_MAX = 64 << 20, COPY_BYTES_MAX = 128 << 20 };

/* The directory may belong to the guests' user, so symbolic links in it are not followed. */
static const struct file_options durably = {
    .suffix = ".new", .flags = O_EXCL, .durability = FILE_SYNC_DIRECTORY};

const char *file_read(const char *path, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes all = BYTES_INIT;
    const char *text = NULL;

    if (file_load(path, 0, TEXT_BYTES_MAX, &all))
        text = arena_strndup(a, (const char *)all.data, all.len);
    return text;
}

bool file_write(const char *path, const char *text)
{
    return file_replace(path, text, strlen(text), durably);
}

bool file_copy(const char *from, const char *to)
{
    uint64_t version = file_version(from);
    [[gnu::cleanup(bytes_release)]] struct bytes all = BYTES_INIT;
    bool done = file_load(from, O_NOFOLLOW | O_NONBLOCK, COPY_BYTES_MAX, &all);

    if (done && file_version(from) != version) {
        errno = EAGAIN;
        done = false;
    }
    return done && file_replace(to, all.data, all.len, durably);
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
