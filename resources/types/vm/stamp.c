#include "resources/types/vm/stamp.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"

/* The start of a disk has its partition table and first superblock, or the tables of a qcow2. */
enum { SAMPLE_BYTES = 4 << 20, SAMPLE_ALIGNMENT = 4096 };

/* Read around the page cache, which misses what another node has written to a shared device. */
static bool stamp_block_device(struct xml *disk, const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
    void *sample = aligned_alloc(SAMPLE_ALIGNMENT, SAMPLE_BYTES);
    ssize_t len = fd >= 0 && sample != NULL ? read(fd, sample, SAMPLE_BYTES) : -1;
    int error = errno;

    if (len >= 0)
        xml_set_attribute(disk, "digest",
                          arena_printf(disk->arena, "%" PRIx64, digest_bytes(sample, (size_t)len)));
    free(sample);
    if (fd >= 0)
        close(fd);
    errno = error;
    return len >= 0;
}

struct xml *stamp_take(const char *path, struct arena *a)
{
    struct xml *disk = xml_new("disk", a);
    struct statx facts;

    xml_set_attribute(disk, "path", path);
    /* An NFS client would otherwise answer from its cache, which is up to a minute old. */
    if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC, STATX_TYPE | STATX_SIZE | STATX_MTIME, &facts) !=
        0)
        return NULL;
    if (S_ISBLK(facts.stx_mode))
        return stamp_block_device(disk, path) ? disk : NULL;
    xml_set_attribute(disk, "size", arena_printf(a, "%" PRIu64, (uint64_t)facts.stx_size));
    xml_set_attribute(disk, "seconds",
                      arena_printf(a, "%" PRId64, (int64_t)facts.stx_mtime.tv_sec));
    xml_set_attribute(disk, "nanoseconds", arena_printf(a, "%" PRIu32, facts.stx_mtime.tv_nsec));
    return disk;
}

/* QEMU syncs only an image's data. A power cut must not take back the time in its stamp. */
struct xml *stamp_take_durably(const char *path, struct arena *a)
{
    (void)file_sync(path);
    return stamp_take(path, a);
}

static bool have_same(const struct xml *a, const struct xml *b, const char *attribute)
{
    return xml_is(a, attribute, xml_get(b, attribute));
}

/* Some tools, such as tar, keep only the whole seconds when they copy a file with its times. */
bool stamps_agree(const struct xml *before, const struct xml *now)
{
    return have_same(before, now, "digest") && have_same(before, now, "size") &&
           have_same(before, now, "seconds") &&
           (have_same(before, now, "nanoseconds") || xml_is(now, "nanoseconds", "0"));
}

bool stamp_is_reliable(const struct xml *stamp)
{
    return !xml_is(stamp, "seconds", "");
}
