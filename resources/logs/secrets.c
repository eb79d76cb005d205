/* The file has the salt, and then the fingerprints in any order. A fingerprint has, from its
 * highest bits down: the piece's length; a few bits of its rolling hash (Rabin and Karp), by which
 * a search skips most places quickly; and a salted one-way hash of that hash. The rolling hash
 * itself is not kept, since it is linear and would give a short piece back. */
#include "resources/logs/secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "resources/logs/owner.h"

#define ROLLING_FACTOR UINT64_C(0x9e3779b97f4a7c15)

enum { FILTER_BITS = 12, CHECK_BITS = 44, READ_BYTES = 16384 };

/* -------------------------------------------------------------- fingerprints */

static uint64_t rotated(uint64_t word, unsigned bits)
{
    return word << bits | word >> (64 - bits);
}

static void sip_rounds(uint64_t v[4], unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        v[0] += v[1];
        v[2] += v[3];
        v[1] = rotated(v[1], 13) ^ v[0];
        v[3] = rotated(v[3], 16) ^ v[2];
        v[0] = rotated(v[0], 32) + v[3];
        v[2] += v[1];
        v[1] = rotated(v[1], 17) ^ v[2];
        v[3] = rotated(v[3], 21) ^ v[0];
        v[2] = rotated(v[2], 32);
    }
}

/* SipHash-2-4 of one word. The monitor and the drivers link no library for cryptography. */
static uint64_t one_way(const uint64_t key[2], uint64_t word)
{
    const uint64_t blocks[] = {word, (uint64_t)sizeof word << 56};
    uint64_t v[4] = {key[0] ^ 0x736f6d6570736575, key[1] ^ 0x646f72616e646f6d,
                     key[0] ^ 0x6c7967656e657261, key[1] ^ 0x7465646279746573};

    for (unsigned i = 0; i < 2; i++) {
        v[3] ^= blocks[i];
        sip_rounds(v, 2);
        v[0] ^= blocks[i];
    }
    v[2] ^= 0xff;
    sip_rounds(v, 4);
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

static uint64_t rolled(uint64_t hash, char byte)
{
    return (hash + (unsigned char)byte) * ROLLING_FACTOR;
}

static uint64_t filter_of(uint64_t hash)
{
    return hash >> (64 - FILTER_BITS);
}

static uint64_t print_of(const struct log_secrets *set, size_t len, uint64_t hash)
{
    return ((uint64_t)len << FILTER_BITS | filter_of(hash)) << CHECK_BITS |
           one_way(set->salt, hash) >> (64 - CHECK_BITS);
}

static size_t len_in(uint64_t print)
{
    return (size_t)(print >> (FILTER_BITS + CHECK_BITS));
}

/* ------------------------------------------------------------------- the set */

static uint64_t *prints_of(const struct log_secrets *set)
{
    return (uint64_t *)(void *)set->prints.data;
}

static size_t count_of(const struct log_secrets *set)
{
    return set->prints.len / sizeof(uint64_t);
}

static int ascending(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;

    return (left > right) - (left < right);
}

static bool has(const struct log_secrets *set, uint64_t print)
{
    return count_of(set) > 0 &&
           bsearch(&print, prints_of(set), count_of(set), sizeof print, ascending) != NULL;
}

static void put_in_order(struct log_secrets *set)
{
    uint64_t *prints = prints_of(set);
    size_t kept = 0;

    if (count_of(set) > 0)
        qsort(prints, count_of(set), sizeof *prints, ascending);
    for (size_t i = 0; i < count_of(set); i++)
        if (kept == 0 || prints[i] != prints[kept - 1])
            prints[kept++] = prints[i];
    set->prints.len = kept * sizeof *prints;
}

struct gathering {
    const struct log_secrets *set;
    struct bytes lacking; /* Fingerprints that `set` does not have. */
};

static void gather_piece(const char *piece, size_t len, void *data)
{
    struct gathering *g = data;
    uint64_t hash = 0;

    for (size_t i = 0; i < len; i++)
        hash = rolled(hash, piece[i]);
    uint64_t print = print_of(g->set, len, hash);
    if (len >= SECRET_STRUCK_BYTES_MIN && !has(g->set, print))
        bytes_append(&g->lacking, &print, sizeof print);
}

/* Get the fingerprints of `s` that `set` lacks; the caller releases them. */
static struct bytes lacking_in(const struct log_secrets *set, const struct secrets *s)
{
    struct gathering g = {.set = set};

    for (const struct secret *one = s->first; one != NULL; one = one->next)
        secret_pieces(one->bytes, one->len, gather_piece, &g);
    return g.lacking;
}

void log_secrets_add(struct log_secrets *set, const struct secrets *s)
{
    struct bytes lacking = lacking_in(set, s);

    bytes_append(&set->prints, lacking.data, lacking.len);
    bytes_release(&lacking);
    put_in_order(set);
}

void log_secrets_release(struct log_secrets *set)
{
    bytes_release(&set->prints);
}

/* ----------------------------------------------------------------- searching */

/* Mark the pieces of `len` bytes. `filter` records which values of filter_of() they have. */
static void mark_pieces(const struct log_secrets *set, size_t len, const bool *filter,
                        struct secret_marks *m)
{
    uint64_t hash = 0, leaving = 1;

    for (size_t i = 0; i < len; i++)
        leaving *= ROLLING_FACTOR;
    for (size_t i = 0; i < m->len; i++) {
        if (i >= len)
            hash -= (unsigned char)m->text[i - len] * leaving;
        hash = rolled(hash, m->text[i]);
        if (filter[filter_of(hash)] && i + 1 >= len && has(set, print_of(set, len, hash)))
            memset(m->marked + i + 1 - len, true, len);
    }
}

void log_secrets_mark(const struct log_secrets *set, struct secret_marks *m)
{
    const uint64_t *prints = prints_of(set);

    for (size_t i = 0; i < count_of(set);) {
        bool filter[1 << FILTER_BITS] = {0};
        size_t len = len_in(prints[i]);

        for (; i < count_of(set) && len_in(prints[i]) == len; i++)
            filter[prints[i] >> CHECK_BITS & ((1 << FILTER_BITS) - 1)] = true;
        if (len >= SECRET_STRUCK_BYTES_MIN && len <= SECRET_PIECE_BYTES_MAX)
            mark_pieces(set, len, filter, m);
    }
}

/* The sets that have a piece of one length, chained by filter_of(), which needs no salt. */
struct holder {
    const struct log_secrets *set;
    const struct holder *next;
};

static void mark_held(const struct holder *const *holders, size_t len, struct secret_marks *m)
{
    uint64_t hash = 0, leaving = 1;

    for (size_t i = 0; i < len; i++)
        leaving *= ROLLING_FACTOR;
    for (size_t i = 0; i < m->len; i++) {
        if (i >= len)
            hash -= (unsigned char)m->text[i - len] * leaving;
        hash = rolled(hash, m->text[i]);
        for (const struct holder *h = holders[filter_of(hash)]; h != NULL; h = h->next)
            if (i + 1 >= len && has(h->set, print_of(h->set, len, hash))) {
                memset(m->marked + i + 1 - len, true, len);
                break;
            }
    }
}

void log_secrets_mark_all(const struct log_secrets *sets, size_t count, struct secret_marks *m)
{
    const struct holder **by_len[SECRET_PIECE_BYTES_MAX + 1] = {0};
    struct arena a = {0};

    for (size_t k = 0; k < count; k++)
        for (size_t i = 0; i < count_of(&sets[k]); i++) {
            uint64_t print = prints_of(&sets[k])[i];
            size_t len = len_in(print), filter = print >> CHECK_BITS & ((1 << FILTER_BITS) - 1);

            if (len > SECRET_PIECE_BYTES_MAX)
                continue;
            if (by_len[len] == NULL)
                by_len[len] = arena_alloc(&a, sizeof(void *) << FILTER_BITS);
            if (by_len[len][filter] != NULL && by_len[len][filter]->set == &sets[k])
                continue;
            struct holder *h = arena_alloc(&a, sizeof *h);
            *h = (struct holder){&sets[k], by_len[len][filter]};
            by_len[len][filter] = h;
        }
    for (size_t len = SECRET_STRUCK_BYTES_MIN; len <= SECRET_PIECE_BYTES_MAX; len++)
        if (by_len[len] != NULL)
            mark_held(by_len[len], len, m);
    arena_release(&a);
}

/* ------------------------------------------------------------------ the file */

/* *ret_len is the length of the file without a part that a crash or a full disk has left. */
static int read_file(int fd, struct log_secrets *set, size_t *ret_len)
{
    struct bytes *all = &set->prints;
    ssize_t n;

    while ((n = read(fd, bytes_reserve(all, READ_BYTES), READ_BYTES)) > 0)
        all->len += (size_t)n;
    if (n < 0)
        return errno;
    all->len = all->len < sizeof set->salt ? 0 : all->len - all->len % sizeof(uint64_t);
    *ret_len = all->len;
    if (all->len > 0) {
        memcpy(set->salt, all->data, sizeof set->salt);
        bytes_consume(all, sizeof set->salt);
    }
    put_in_order(set);
    return 0;
}

static int open_file(const char *path, int flags)
{
    char *beside = log_beside(path, LOG_FINGERPRINTS);
    int fd = open(beside, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600), error = errno;

    free(beside);
    errno = error;
    return fd;
}

int log_secrets_load(struct log_secrets *set, const char *path)
{
    int fd = open_file(path, O_RDONLY), error;

    if (fd < 0)
        return errno == ENOENT ? 0 : errno;
    error = read_file(fd, set, &(size_t){0});
    close(fd);
    return error;
}

static int write_at(int fd, const void *data, size_t len, size_t at)
{
    ssize_t n = pwrite(fd, data, len, (off_t)at);

    if (n < 0)
        return errno;
    return (size_t)n == len ? 0 : ENOSPC;
}

static int write_salt(int fd, struct log_secrets *set)
{
    if (getrandom(set->salt, sizeof set->salt, 0) < 0)
        return errno;
    return write_at(fd, set->salt, sizeof set->salt, 0);
}

/* The file is synced, since the log may outlive a power cut. Most starts add nothing. */
static int append_lacking(int fd, const struct log_secrets *set, const struct secrets *s, size_t at)
{
    struct bytes lacking = lacking_in(set, s);
    int error = lacking.len > 0 ? write_at(fd, lacking.data, lacking.len, at) : 0;

    if (error == 0 && lacking.len > 0 && fdatasync(fd) != 0)
        error = errno;
    bytes_release(&lacking);
    return error;
}

int log_secrets_note(const char *path, const struct secrets *s)
{
    struct log_secrets set = {0};
    size_t len = 0;

    if (s->first == NULL)
        return 0;
    int fd = open_file(path, O_RDWR | O_CREAT);
    if (fd < 0)
        return errno;
    int error = read_file(fd, &set, &len);
    if (error == 0 && len == 0) {
        error = write_salt(fd, &set);
        len = sizeof set.salt;
    }
    if (error == 0)
        error = append_lacking(fd, &set, s, len);
    log_secrets_release(&set);
    close(fd);
    return error;
}
