#include "resources/inspect/file_contents.h"

#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdlib.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/memory.h"
#include "resources/driver/standby_certificate.h"

constexpr unsigned FILE_HASHED_MIB_MAX = 16;
enum {
    PIECE_BYTES = 64 << 10,
    SAMPLES = 64,
    READ_BYTES_MAX = 256 << 20,
    CACHE_BYTES_MAX = 1 << 20,
    SETTLE_MS = 2000,
    ELF_ENTRIES_MAX = 128,
};

void summary_cache_open(struct summary_cache *c, const char *path, uint64_t key)
{
    uint64_t checksum = 0;

    *c = (struct summary_cache){.path = path, .key = key};
    if (file_load(path, O_NOFOLLOW | O_NOATIME, CACHE_BYTES_MAX, &c->stored) &&
        c->stored.len % sizeof(struct file_summary) == sizeof checksum) {
        c->stored.len -= sizeof checksum;
        memcpy(&checksum, c->stored.data + c->stored.len, sizeof checksum);
    }
    if (c->stored.len > 0 && checksum != digest_bytes(c->stored.data, c->stored.len))
        c->stored.len = 0;
}

void summary_cache_close(struct summary_cache *c)
{
    const size_t size = sizeof(struct file_summary);

    if (c->used.len > 0) {
        qsort(c->used.data, c->used.len / size, size, compare_u64);
        if (c->used.len != c->stored.len ||
            memcmp(c->used.data, c->stored.data, c->used.len) != 0) {
            uint64_t checksum = digest_bytes(c->used.data, c->used.len);

            bytes_append(&c->used, &checksum, sizeof checksum);
            (void)file_replace(c->path, c->used.data, c->used.len,
                               (struct file_options){.suffix = ".new",
                                                     .flags = O_NOFOLLOW,
                                                     .durability = FILE_SYNC_NOTHING});
        }
    }
    bytes_release(&c->stored);
    bytes_release(&c->used);
}

/* The bytes are in one order on all machines, and the result is never 0. */
static uint64_t combine(uint64_t hash, uint64_t next)
{
    const uint64_t both[] = {htole64(hash), htole64(next)};

    return digest_bytes(both, sizeof both) | 1;
}

static struct file_summary summarize(struct summary_cache *c, int fd, uint64_t size)
{
    bool is_large = size > (uint64_t)FILE_HASHED_MIB_MAX << 20;
    uint64_t step = is_large ? (size - PIECE_BYTES) / (SAMPLES - 1) : PIECE_BYTES;
    struct file_summary s = {.contents = combine(c->key, size)};
    char *piece = xmalloc(PIECE_BYTES + 1);
    ssize_t len = fgetxattr(fd, "security.capability", piece, PIECE_BYTES);

    s.capabilities = len > 0 ? digest_bytes(piece, (size_t)len) | 1 : 0;
    for (uint64_t at = 0; at < size; at += step) {
        len = pread(fd, piece, PIECE_BYTES, (off_t)at);
        if (len <= 0 || (len < PIECE_BYTES && at + (uint64_t)len != size)) {
            s.contents = 0;
            break;
        }
        piece[len] = '\0';
        if (size < PIECE_BYTES && !certificate_read_expiry(piece, &s.expiry))
            s.expiry = 0;
        s.contents = combine(s.contents, digest_bytes(piece, (size_t)len));
        c->bytes_read += (uint64_t)len;
    }
    free(piece);
    return s;
}

struct file_summary summary_cache_get(struct summary_cache *c, const struct found_path *f)
{
    uint64_t stamp = combine(c->key, f->stamp), now_ms = clock_wall_ms();
    struct file_summary s = {0};
    const void *stored =
        c->stored.len > 0
            ? bsearch(&stamp, c->stored.data, c->stored.len / sizeof s, sizeof s, compare_u64)
            : NULL;
    int fd = stored == NULL && c->bytes_read < READ_BYTES_MAX ? found_path_open(f) : -1;

    if (stored != NULL)
        memcpy(&s, stored, sizeof s);
    if (fd >= 0) {
        s = summarize(c, fd, f->size);
        close(fd);
    }
    s.stamp = stamp;
    /* A file that has just changed could change again within the same tick of its timestamps. */
    if (s.contents != 0 && (f->changed_ms + SETTLE_MS < now_ms || f->changed_ms > now_ms))
        bytes_append(&c->used, &s, sizeof s);
    return s;
}

char *file_contents_text(const struct found_path *f, size_t bytes_max, struct arena *a)
{
    int fd = f->kind == PATH_FILE && f->size > 0 && f->size <= bytes_max ? found_path_open(f) : -1;
    char head[64], *text = NULL;

    if (fd < 0)
        return NULL;
    ssize_t len = pread(fd, head, sizeof head, 0);
    if (len > 0 && memchr(head, '\0', (size_t)len) == NULL) {
        text = arena_alloc(a, f->size + 1);
        len = pread(fd, text, f->size, 0);
    }
    close(fd);
    return text != NULL && len > 0 && strlen(text) == (size_t)len ? text : NULL;
}

static size_t read_items(int fd, void *items, size_t size, size_t count, uint64_t offset)
{
    ssize_t len = offset <= INT32_MAX ? pread(fd, items, size * count, (off_t)offset) : 0;

    return len > 0 ? (size_t)len / size : 0;
}

/* Get the place in the file of its DT_SONAME; 0 if it has none. */
static uint64_t find_soname(int fd)
{
    ElfW(Phdr) segments[ELF_ENTRIES_MAX];
    ElfW(Dyn) entries[ELF_ENTRIES_MAX];
    uint64_t strings = 0, name = 0;
    size_t count = 0;
    ElfW(Ehdr) header;

    if (read_items(fd, &header, sizeof header, 1, 0) != 1 ||
        memcmp(header.e_ident, ELFMAG, SELFMAG) != 0 || header.e_phentsize != sizeof *segments ||
        header.e_phnum > COUNT(segments) ||
        read_items(fd, segments, sizeof *segments, header.e_phnum, header.e_phoff) !=
            header.e_phnum)
        return 0;
    for (unsigned i = 0; i < header.e_phnum; i++)
        if (segments[i].p_type == PT_DYNAMIC)
            count = read_items(fd, entries, sizeof *entries, COUNT(entries), segments[i].p_offset);
    for (size_t i = 0; i < count && entries[i].d_tag != DT_NULL; i++) {
        strings = entries[i].d_tag == DT_STRTAB ? entries[i].d_un.d_ptr : strings;
        name = entries[i].d_tag == DT_SONAME ? entries[i].d_un.d_val : name;
    }
    for (unsigned i = 0; name != 0 && i < header.e_phnum; i++)
        if (segments[i].p_type == PT_LOAD && strings - segments[i].p_vaddr < segments[i].p_filesz)
            return segments[i].p_offset + strings - segments[i].p_vaddr + name;
    return 0;
}

const char *file_contents_soname(const struct found_path *f, struct arena *a)
{
    int fd = f->kind == PATH_FILE ? found_path_open(f) : -1;
    char name[NAME_MAX + 1] = "";

    if (fd < 0)
        return NULL;
    uint64_t offset = find_soname(fd);
    if (offset != 0)
        read_items(fd, name, 1, sizeof name - 1, offset);
    close(fd);
    return name[0] != '\0' && strchr(name, '/') == NULL ? arena_strdup(a, name) : NULL;
}
