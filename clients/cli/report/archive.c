#include "clients/cli/report/archive.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"

enum { BLOCK_BYTES = 512, REGULAR_FILE = '0', LONG_NAME = 'L' };

/* The header of GNU tar. Numbers are octal text. */
struct header {
    char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8];
    char type, link[100], magic[8], unused[247];
};
_Static_assert(sizeof(struct header) == BLOCK_BYTES, "a header is one block");

static const uint8_t zeros[2 * BLOCK_BYTES];

/* Compress `data` into the archive. Aborts if zlib fails, which means that memory has run out. */
static void deflate_bytes(struct archive *a, const void *data, size_t len, int flush)
{
    enum { GZIP_WINDOW = 16 + MAX_WBITS, MEMORY_LEVEL = 8, STEP_BYTES = 64 << 10 };
    z_stream *z = &a->stream;

    if (z->state == NULL && deflateInit2(z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW,
                                         MEMORY_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK)
        abort();
    z->next_in = (Bytef *)data;
    z->avail_in = (uInt)len;
    do {
        z->next_out = bytes_reserve(&a->bytes, STEP_BYTES);
        z->avail_out = STEP_BYTES;
        deflate(z, flush);
        a->bytes.len += STEP_BYTES - z->avail_out;
    } while (z->avail_out == 0);
}

void archive_release(struct archive *a)
{
    deflateEnd(&a->stream);
    bytes_release(&a->bytes);
}

static void add_tar_entry(struct archive *a, char type, const char *name, const void *data,
                          size_t len)
{
    struct header h = {
        .mode = "0000600", .uid = "0000000", .gid = "0000000", .type = type, .magic = "ustar  "};
    unsigned sum = 0;

    memcpy(h.name, name, strnlen(name, sizeof h.name));
    snprintf(h.size, sizeof h.size, "%011o", (unsigned)len);
    snprintf(h.mtime, sizeof h.mtime, "%011o", (unsigned)time(NULL));
    memset(h.checksum, ' ', sizeof h.checksum);
    for (size_t i = 0; i < sizeof h; i++)
        sum += ((const uint8_t *)&h)[i];
    snprintf(h.checksum, sizeof h.checksum, "%06o", sum & 0777777);
    deflate_bytes(a, &h, sizeof h, Z_NO_FLUSH);
    deflate_bytes(a, data, len, Z_NO_FLUSH);
    deflate_bytes(a, zeros, -len % BLOCK_BYTES, Z_NO_FLUSH);
}

void archive_add(struct archive *a, const char *name, const struct bytes *content)
{
    if (strlen(name) >= sizeof((struct header){0}).name)
        add_tar_entry(a, LONG_NAME, "././@LongLink", name, strlen(name) + 1);
    add_tar_entry(a, REGULAR_FILE, name, content->data, content->len);
}

/* Rename the file, or else link it: NFS lacks RENAME_NOREPLACE, and FAT lacks links. */
static bool move_file_into_place(const char *temporary, const char *path, bool replaces)
{
    if (replaces)
        return rename(temporary, path) == 0;
    return renameat2(AT_FDCWD, temporary, AT_FDCWD, path, RENAME_NOREPLACE) == 0 ||
           (errno != EEXIST && link(temporary, path) == 0);
}

int archive_save(struct archive *a, const char *path, bool replaces)
{
    char *temporary = xasprintf("%s.XXXXXX", path);
    sigset_t all, before;
    int error = 0;

    deflate_bytes(a, zeros, sizeof zeros, Z_FINISH);
    sigfillset(&all); /* Ctrl-C must not leave the temporary file. */
    pthread_sigmask(SIG_BLOCK, &all, &before);
    int fd = mkostemp(temporary, O_CLOEXEC);
    if (fd < 0 || !file_write_all(fd, a->bytes.data, a->bytes.len) || fsync(fd) != 0 ||
        !move_file_into_place(temporary, path, replaces))
        error = errno;
    if (fd >= 0) {
        close(fd);
        unlink(temporary);
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    free(temporary);
    return error;
}
