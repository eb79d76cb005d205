/* A log's fingerprint file has the salt, and then the fingerprints in any order. A fingerprint has,
 * from its highest bits down: the length of a piece of a secret; a few bits of its rolling hash
 * (Rabin and Karp), by which a search skips most places quickly; and a salted one-way hash of that
 * hash. The rolling hash itself is not kept, since it is linear and would give a short piece
 * back. */
#include "resources/os/logs/secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/array.h"
#include "resources/os/logs/owner.h"

#define ROLLING_FACTOR UINT64_C(0x9e3779b97f4a7c15)

enum { FILTER_BITS = 12, CHECK_BITS = 44, READ_BYTES = 16384 };

/* -------------------------------------------------------------- fingerprints */

static uint64_t rotate_left(uint64_t word, unsigned bits)
{
    return word << bits | word >> (64 - bits);
}

static void sip_rounds(uint64_t v[4], unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        v[0] += v[1];
        v[2] += v[3];
        v[1] = rotate_left(v[1], 13) ^ v[0];
        v[3] = rotate_left(v[3], 16) ^ v[2];
        v[0] = rotate_left(v[0], 32) + v[3];
        v[2] += v[1];
        v[1] = rotate_left(v[1], 17) ^ v[2];
        v[3] = rotate_left(v[3], 21) ^ v[0];
        v[2] = rotate_left(v[2], 32);
    }
}

/* SipHash-2-4 of one word. The monitor process and the drivers link no crypto library. */
static uint64_t siphash_word(const uint64_t key[2], uint64_t word)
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

static uint64_t roll_hash(uint64_t hash, char byte)
{
    return (hash + (unsigned char)byte) * ROLLING_FACTOR;
}

static uint64_t hash_to_filter_index(uint64_t hash)
{
    return hash >> (64 - FILTER_BITS);
}

static uint64_t make_fingerprint(const struct log_secrets *set, size_t len, uint64_t hash)
{
    return ((uint64_t)len << FILTER_BITS | hash_to_filter_index(hash)) << CHECK_BITS |
           siphash_word(set->salt, hash) >> (64 - CHECK_BITS);
}

static size_t fingerprint_piece_len(uint64_t print)
{
    return (size_t)(print >> (FILTER_BITS + CHECK_BITS));
}

/* ------------------------------------------------------------------- the set */

static uint64_t *fingerprints_of(const struct log_secrets *set)
{
    return (uint64_t *)(void *)set->prints.data;
}

static size_t fingerprint_count(const struct log_secrets *set)
{
    return set->prints.len / sizeof(uint64_t);
}

static bool has_fingerprint(const struct log_secrets *set, uint64_t print)
{
    return fingerprint_count(set) > 0 &&
           bsearch(&print, fingerprints_of(set), fingerprint_count(set), sizeof print,
                   compare_u64) != NULL;
}

static void sort_and_deduplicate(struct log_secrets *set)
{
    uint64_t *prints = fingerprints_of(set);
    size_t kept = 0;

    if (fingerprint_count(set) > 0)
        qsort(prints, fingerprint_count(set), sizeof *prints, compare_u64);
    for (size_t i = 0; i < fingerprint_count(set); i++)
        if (kept == 0 || prints[i] != prints[kept - 1])
            prints[kept++] = prints[i];
    set->prints.len = kept * sizeof *prints;
}

struct collector {
    const struct log_secrets *set;
    struct bytes missing; /* Fingerprints that `set` does not have. */
};

static void collect_fingerprint_if_missing(const char *piece, size_t len, void *data)
{
    struct collector *g = data;
    uint64_t hash = 0;

    for (size_t i = 0; i < len; i++)
        hash = roll_hash(hash, piece[i]);
    uint64_t print = make_fingerprint(g->set, len, hash);
    if (len >= SECRET_STRUCK_BYTES_MIN && !has_fingerprint(g->set, print))
        bytes_append(&g->missing, &print, sizeof print);
}

/* Get the fingerprints of `s` that `set` lacks; the caller releases them. */
static struct bytes missing_fingerprints(const struct log_secrets *set, const struct secrets *s)
{
    struct collector g = {.set = set};

    for (const struct secret *one = s->first; one != NULL; one = one->next)
        secret_pieces(one->bytes, one->len, collect_fingerprint_if_missing, &g);
    return g.missing;
}

void log_secrets_add(struct log_secrets *set, const struct secrets *s)
{
    [[gnu::cleanup(bytes_release)]] struct bytes missing = missing_fingerprints(set, s);

    bytes_append(&set->prints, missing.data, missing.len);
    sort_and_deduplicate(set);
}

void log_secrets_release(struct log_secrets *set)
{
    bytes_release(&set->prints);
}

/* ----------------------------------------------------------------- searching */

/* Hash table entry for a fingerprint set, keyed by piece length and hash_to_filter_index(). */
struct holder {
    const struct log_secrets *set;
    const struct holder *next;
};

static void flag_secret_pieces_of_length(const struct holder *const *holders, size_t len,
                                         struct secret_marks *m)
{
    uint64_t hash = 0, leaving = 1;

    for (size_t i = 0; i < len; i++)
        leaving *= ROLLING_FACTOR;
    for (size_t i = 0; i < m->len; i++) {
        if (i >= len)
            hash -= (unsigned char)m->text[i - len] * leaving;
        hash = roll_hash(hash, m->text[i]);
        for (const struct holder *h = holders[hash_to_filter_index(hash)]; h != NULL; h = h->next)
            if (i + 1 >= len && has_fingerprint(h->set, make_fingerprint(h->set, len, hash))) {
                memset(m->marked + i + 1 - len, true, len);
                break;
            }
    }
}

void log_secrets_find_in_text(const struct log_secrets *sets, size_t count, struct secret_marks *m)
{
    const struct holder **by_len[SECRET_PIECE_BYTES_MAX + 1] = {0};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    for (size_t k = 0; k < count; k++)
        for (size_t i = 0; i < fingerprint_count(&sets[k]); i++) {
            uint64_t print = fingerprints_of(&sets[k])[i];
            size_t len = fingerprint_piece_len(print),
                   filter = print >> CHECK_BITS & ((1 << FILTER_BITS) - 1);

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
            flag_secret_pieces_of_length(by_len[len], len, m);
}

/* ------------------------------------------------------------------ the file */

/* *ret_len is the file's length without any partial record that a crash or a full disk has left. */
static int read_fingerprint_file(int fd, struct log_secrets *set, size_t *ret_len)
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
    sort_and_deduplicate(set);
    return 0;
}

static int open_fingerprint_file(const char *path, int flags)
{
    char *beside = log_sidecar_path(path, LOG_FINGERPRINTS);
    int fd = open(beside, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600), error = errno;

    free(beside);
    errno = error;
    return fd;
}

int log_secrets_load(struct log_secrets *set, const char *path)
{
    int fd = open_fingerprint_file(path, O_RDONLY), error;

    if (fd < 0)
        return errno == ENOENT ? 0 : errno;
    error = read_fingerprint_file(fd, set, &(size_t){0});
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

/* Sync the fingerprints, since the log may outlive a power cut. Most starts add none. */
static int append_missing_fingerprints(int fd, const struct log_secrets *set,
                                       const struct secrets *s, size_t at)
{
    [[gnu::cleanup(bytes_release)]] struct bytes missing = missing_fingerprints(set, s);
    int error = missing.len > 0 ? write_at(fd, missing.data, missing.len, at) : 0;

    if (error == 0 && missing.len > 0 && fdatasync(fd) != 0)
        error = errno;
    return error;
}

int log_secrets_record(const char *path, const struct secrets *s)
{
    struct log_secrets set = {0};
    size_t len = 0;

    if (s->first == NULL)
        return 0;
    int fd = open_fingerprint_file(path, O_RDWR | O_CREAT);
    if (fd < 0)
        return errno;
    int error = read_fingerprint_file(fd, &set, &len);
    if (error == 0 && len == 0) {
        error = write_salt(fd, &set);
        len = sizeof set.salt;
    }
    if (error == 0)
        error = append_missing_fingerprints(fd, &set, s, len);
    log_secrets_release(&set);
    close(fd);
    return error;
}
