#include "node/quorum/membership/generation_file.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/os/background_task.h"
#include "node/host/small_file.h"

#define FILE_NAME "marks"
static const char magic[8] = {'H', 'F', 'M', 'A', 'R', 'K', 'S', '1'};

/* One of two copies of a node's start count, which are overwritten alternately. So a power cut or a
 * page writeback during a change damages only the new copy, as its checksum then shows. */
struct slot {
    uint64_t seq; /* The slot with the higher number is current. */
    uint64_t disk;
    struct generation generation;
    uint64_t check; /* Digest of all members above, and the record's id. */
};

struct record {
    uint64_t id; /* 0: this record is free. */
    struct slot slots[2];
    struct log_position position;
    uint64_t rest[3];
};
_Static_assert(sizeof(struct record) == 128, "records lie within a sector");

struct page {
    char magic[8];
    uint64_t created_ns; /* The file's birth time (statx); 0: not recorded yet. */
    uint64_t origin;
    uint64_t rest[13];
    struct record records[GENERATION_RECORDS_MAX];
};

enum { FILE_BYTES = 20480 };
_Static_assert(sizeof(struct page) <= FILE_BYTES, "room for all records");
_Static_assert(sizeof(struct page) % sizeof(struct record) == 0, "records must stay aligned");

struct generation_store {
    char *dir;
    struct page *page;    /* The file's contents. The loop thread changes them under `lock`. */
    bool is_copy;         /* The file was copied from another one. Changed under `lock`. */
    pthread_mutex_t lock; /* Never held while waiting for the disk. */
    int fd;               /* The mutex `writing` protects the members from `fd` to `written`. */
    uint64_t created_ns;  /* When this file was made; 0: the file system does not say. */
    uint64_t renewed_ms;  /* When this process last recreated the file; 0: never. */
    bool needs_dir_sync;  /* The name of the new file may not be durable yet. */
    struct page *copy, *written; /* `copy`: content to write. `written`: what the file has. */
    pthread_mutex_t writing;
    struct background_task *writer;
    atomic_bool must_renew;
    uint64_t seq; /* The highest sequence number of any slot in the file. */
    uint32_t self;
    /* For LRU eviction: the value of `use_counter` when each record was last used; 0: never. */
    uint64_t last_use[GENERATION_RECORDS_MAX], use_counter;
};

/* ------------------------------------------------------------------ records */

static uint64_t slot_checksum(uint64_t id, const struct slot *s)
{
    uint64_t words[] = {id, s->seq, s->disk, s->generation.count, s->generation.token};

    return digest_bytes(words, sizeof words);
}

static const struct slot *find_newest_valid_slot(const struct record *r)
{
    const struct slot *found = NULL;

    for (unsigned i = 0; r->id != 0 && i < 2; i++)
        if (r->slots[i].seq != 0 && r->slots[i].check == slot_checksum(r->id, &r->slots[i]) &&
            (found == NULL || r->slots[i].seq > found->seq))
            found = &r->slots[i];
    return found;
}

static struct record *find_record(const struct generation_store *s, uint32_t id)
{
    for (unsigned i = 0; i < GENERATION_RECORDS_MAX; i++)
        if (s->page->records[i].id == id)
            return &s->page->records[i];
    return NULL;
}

static void mark_record_recently_used(struct generation_store *s, const struct record *r)
{
    s->last_use[r - s->page->records] = ++s->use_counter;
}

/* Allocate a record for node `id`, evicting the least recently used one. Never evict this node's
 * own record: without its start count, the other nodes would take its data directory for an old
 * backup. */
static struct record *allocate_record(const struct generation_store *s, uint32_t id)
{
    struct record *oldest = NULL;
    uint64_t oldest_seq = UINT64_MAX, oldest_use = UINT64_MAX;

    for (unsigned i = 0; i < GENERATION_RECORDS_MAX; i++) {
        struct record *r = &s->page->records[i];
        const struct slot *slot = find_newest_valid_slot(r);
        uint64_t seq = slot != NULL ? slot->seq : 0, last_use = slot != NULL ? s->last_use[i] : 0;

        if ((slot != NULL && r->id == s->self) || last_use > oldest_use ||
            (last_use == oldest_use && seq >= oldest_seq))
            continue;
        oldest_use = last_use;
        oldest_seq = seq;
        oldest = r;
    }
    memset(oldest, 0, sizeof *oldest);
    oldest->id = id;
    return oldest;
}

bool generation_store_get(const struct generation_store *s, uint32_t id,
                          struct generation_record *ret)
{
    const struct record *r = find_record(s, id);
    const struct slot *slot = r != NULL ? find_newest_valid_slot(r) : NULL;

    if (slot == NULL)
        return false;
    *ret = (struct generation_record){
        .disk = slot->disk, .generation = slot->generation, .position = r->position};
    return true;
}

void generation_store_put(struct generation_store *s, uint32_t id, uint64_t disk,
                          const struct generation *generation)
{
    struct record *r = find_record(s, id);

    pthread_mutex_lock(&s->lock);
    if (r == NULL)
        r = allocate_record(s, id);
    const struct slot *old = find_newest_valid_slot(r);
    struct slot *slot = old == &r->slots[0] ? &r->slots[1] : &r->slots[0];
    *slot = (struct slot){.seq = ++s->seq, .disk = disk, .generation = *generation};
    slot->check = slot_checksum(id, slot);
    pthread_mutex_unlock(&s->lock);
    mark_record_recently_used(s, r);
    background_task_request(s->writer);
}

void generation_store_set_position(struct generation_store *s, uint32_t id,
                                   const struct log_position *position)
{
    struct record *r = find_record(s, id);

    if (r != NULL)
        mark_record_recently_used(s, r);
    if (r == NULL || position->term < r->position.term ||
        (position->term == r->position.term && position->index <= r->position.index))
        return;
    pthread_mutex_lock(&s->lock);
    r->position = *position;
    pthread_mutex_unlock(&s->lock);
    background_task_request(s->writer);
}

uint64_t generation_store_get_bootstrap_id(const struct generation_store *s)
{
    return s->page->origin;
}

void generation_store_set_bootstrap_id(struct generation_store *s, uint64_t origin)
{
    pthread_mutex_lock(&s->lock);
    s->page->origin = origin;
    pthread_mutex_unlock(&s->lock);
    background_task_request(s->writer);
}

/* -------------------------------------------------------------- to the file */

/* Get a file's birth time, or 0. No program can set this time, so a copy of the file has another
 * one. */
static uint64_t creation_time_ns(int fd)
{
    struct statx st;

    if (statx(fd, "", AT_EMPTY_PATH, STATX_BTIME, &st) != 0 || (st.stx_mask & STATX_BTIME) == 0)
        return 0;
    return (uint64_t)st.stx_btime.tv_sec * 1000000000 + st.stx_btime.tv_nsec;
}

static void copy_records_for_writing(struct generation_store *s, uint64_t created_ns)
{
    pthread_mutex_lock(&s->lock);
    memcpy(s->copy, s->page, sizeof *s->copy);
    if (!s->is_copy)
        s->copy->created_ns = created_ns;
    pthread_mutex_unlock(&s->lock);
}

/* Write each record that has changed, with a call of its own. Each record lies within one sector,
 * so neither the end of this process nor a power cut leaves a record half written. Returns 0, or
 * the code of the first call that failed; its record is written again next time. */
static uint32_t write_changed_records(struct generation_store *s)
{
    enum { STEP = sizeof(struct record) };
    const uint8_t *now = (const uint8_t *)s->copy;
    uint8_t *there = (uint8_t *)s->written;
    uint32_t code = 0;

    for (size_t at = 0; at < sizeof(struct page); at += STEP) {
        if (memcmp(there + at, now + at, STEP) == 0)
            continue;
        if (pwrite(s->fd, now + at, STEP, (off_t)at) == STEP)
            memcpy(there + at, now + at, STEP);
        else if (code == 0)
            code = errno != 0 ? error_from_errno(errno) : ERROR_DISK_FULL;
    }
    return code;
}

/* Replace the file by a new one. Returns its descriptor, or -1: the former file is unchanged. */
static int recreate_file(struct generation_store *s)
{
    char *path = xasprintf("%s/" FILE_NAME, s->dir),
         *tmp = xasprintf("%s/" FILE_NAME ".new", s->dir);

    unlink(tmp);
    int fd = open(tmp, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    uint64_t created_ns = fd >= 0 ? creation_time_ns(fd) : 0;
    copy_records_for_writing(s, created_ns);
    if (fd < 0 || (created_ns == 0 && s->created_ns != 0) ||
        posix_fallocate(fd, 0, FILE_BYTES) != 0 ||
        pwrite(fd, s->copy, sizeof *s->copy, 0) != sizeof *s->copy || fsync(fd) != 0 ||
        rename(tmp, path) != 0) {
        if (fd >= 0)
            close(fd);
        unlink(tmp);
        fd = -1;
    }
    free(tmp);
    free(path);
    return fd;
}

static bool switch_to_recreated_file(struct generation_store *s)
{
    int fd = recreate_file(s);

    if (fd < 0)
        return false;
    close(s->fd);
    s->fd = fd;
    s->needs_dir_sync = true;
    s->created_ns = creation_time_ns(fd);
    memcpy(s->written, s->copy, sizeof *s->written);
    return true;
}

/* Recreate DATA/marks periodically, so that its birth time soon differs from that in any backup. If
 * a backup is then restored in place, the birth time stored in the contents differs from the
 * file's, which reveals the restore. */
static void recreate_file_if_due(struct generation_store *s)
{
    uint64_t now = clock_boot_ms();

    if (atomic_exchange(&s->must_renew, false))
        s->renewed_ms = 0;
    if (s->created_ns == 0 || (s->renewed_ms != 0 && now - s->renewed_ms < STORE_RENEW_MS))
        return;
    s->renewed_ms = now;
    (void)switch_to_recreated_file(s);
}

/* Write the changed records to DATA/marks. If `ret_fd` is not NULL, it gets a descriptor of the
 * file, which the caller syncs and closes. */
static uint32_t write_file(struct generation_store *s, int *ret_fd)
{
    pthread_mutex_lock(&s->writing);
    recreate_file_if_due(s);
    copy_records_for_writing(s, s->created_ns);
    uint32_t code = write_changed_records(s);
    if (code == 0 && s->needs_dir_sync)
        code = small_file_sync(s->dir);
    s->needs_dir_sync = s->needs_dir_sync && code != 0;
    if (ret_fd != NULL)
        *ret_fd = fcntl(s->fd, F_DUPFD_CLOEXEC, 0);
    pthread_mutex_unlock(&s->writing);
    return code;
}

static void write_in_background(void *store)
{
    write_file(store, NULL);
}

void generation_store_recreate_soon(struct generation_store *s)
{
    atomic_store(&s->must_renew, true);
    background_task_request(s->writer);
}

uint32_t generation_store_restore(struct generation_store *s)
{
    pthread_mutex_lock(&s->writing);
    bool made = switch_to_recreated_file(s);
    pthread_mutex_unlock(&s->writing);
    return made ? generation_store_sync(s) : ERROR_IO_DEVICE;
}

uint32_t generation_store_sync(struct generation_store *s)
{
    int fd;
    uint32_t code = write_file(s, &fd);

    if (code == 0 && (fd < 0 || fdatasync(fd) != 0))
        code = error_from_errno(errno);
    if (fd >= 0)
        close(fd);
    return code;
}

/* --------------------------------------------------------------------- file */

bool generation_file_was_copied(const struct generation_store *s)
{
    return s->is_copy;
}

void generation_store_clear_copied_flag(struct generation_store *s)
{
    pthread_mutex_lock(&s->lock);
    s->is_copy = false;
    pthread_mutex_unlock(&s->lock);
    background_task_request(s->writer);
}

static uint32_t read_file(int fd, struct page *ret)
{
    static const char zeros[sizeof magic];
    struct stat st;

    if (fstat(fd, &st) != 0)
        return error_from_errno(errno);
    if (st.st_size != 0 && st.st_size != FILE_BYTES)
        return ERROR_FILE_CORRUPT;
    int rc = posix_fallocate(fd, 0, FILE_BYTES);
    if (rc != 0) {
        if (st.st_size == 0 && ftruncate(fd, 0) != 0)
            return ERROR_FILE_CORRUPT; /* The failed fallocate may have left a partial file. */
        return error_from_errno(rc);
    }
    if (pread(fd, ret, sizeof *ret, 0) != sizeof *ret)
        return ERROR_FILE_CORRUPT;
    return memcmp(ret->magic, magic, sizeof magic) == 0 ||
                   memcmp(ret->magic, zeros, sizeof magic) == 0
               ? 0
               : ERROR_FILE_CORRUPT;
}

static void generation_store_release(struct generation_store *s)
{
    if (s->fd >= 0)
        close(s->fd);
    free(s->page);
    free(s->copy);
    free(s->written);
    free(s->dir);
    free(s);
}

uint32_t generation_store_open(const char *data_dir, uint32_t self, struct generation_store **ret,
                               char **ret_why)
{
    char *path = xasprintf("%s/%s", data_dir, FILE_NAME);
    struct generation_store *s = xcalloc(1, sizeof *s);

    s->self = self;
    s->dir = xstrdup(data_dir);
    s->page = xcalloc(1, sizeof *s->page);
    s->copy = xcalloc(1, sizeof *s->copy);
    s->written = xcalloc(1, sizeof *s->written);
    s->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    uint32_t code = s->fd >= 0 ? read_file(s->fd, s->written) : error_from_errno(errno);

    if (code == 0) {
        s->created_ns = creation_time_ns(s->fd);
        s->is_copy = s->written->created_ns != 0 && s->created_ns != 0 &&
                     s->written->created_ns != s->created_ns;
        code = small_file_sync(data_dir); /* Makes the file's name durable: the file may be new. */
    }
    if (code != 0) {
        *ret_why = xasprintf("%s: %s", path, error_text(code));
        generation_store_release(s);
        free(path);
        return code;
    }
    free(path);
    memcpy(s->page, s->written, sizeof *s->page);
    memcpy(s->page->magic, magic, sizeof magic);
    for (unsigned i = 0; i < GENERATION_RECORDS_MAX; i++) {
        const struct slot *slot = find_newest_valid_slot(&s->page->records[i]);
        if (slot != NULL && slot->seq > s->seq)
            s->seq = slot->seq;
    }
    pthread_mutex_init(&s->lock, NULL);
    pthread_mutex_init(&s->writing, NULL);
    s->writer = background_task_open(write_in_background, s);
    if (s->writer == NULL)
        abort(); /* No memory: see base/memory.h. */
    *ret = s;
    return 0;
}

void generation_store_close(struct generation_store *s)
{
    if (s == NULL)
        return;
    background_task_close(s->writer);
    generation_store_release(s);
}
