#include "node/dir_keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/dir_watch.h"
#include "consensus/storage/epoch.h"
#include "consensus/storage/kept_files.h"
#include "net/housekeeping.h"
#include "node/host/data_dir.h"
#include "node/host/identity/keyring.h"
#include "node/host/small_file.h"
#include "node/quorum/membership/generation_file.h"

enum { CHECK_MS = 250, TEXT_BYTES = 1 << 16 };

/* The files that are restored from a cache if deleted. The daemon itself never removes them. */
enum { IDENTITY, MEMBER, EPOCH, PEERS, PID, ADDRESSES, NAMES, COPIED_COUNT };
static const char *const copied_names[COPIED_COUNT] = {"identity", "member",    "epoch", "peers",
                                                       "pid",      "addresses", "names"};
/* The keyring restores the key files and `secured` itself, since they must be consistent. */
static const char *const key_names[] = {"keys/list", "keys/key.pem", "keys/cert.pem"};

struct copied {
    char *text;     /* The file's cached contents; NULL if the file has never existed. */
    struct stat st; /* The status of the file when `text` was read. */
};

struct dir_keeper {
    uv_timer_t timer;
    uv_work_t work;
    bool working;
    const char *dir;
    struct data_dir *data_dir;
    struct generation_store *marks;
    struct keyring *keyring;
    /* The worker thread owns the members below while `working` is set. */
    struct dir_watch watch;
    struct stat dir_st, lock_st;
    struct copied copied[COPIED_COUNT];
    unsigned keys_seen; /* Bitmap of the key_names files that have ever existed. */
    bool lacks_keys, lacks_secured;
    bool failed, was_failing; /* A file could not be restored in this / the previous check. */
};

static void log_restore_result(struct dir_keeper *k, const char *name, uint32_t code)
{
    if (code == 0)
        log_warn("daemon",
                 "%s/%s has vanished: wrote it again. Do not delete the files of a running node",
                 k->dir, name);
    else if (!k->was_failing)
        log_error("daemon",
                  "%s/%s has vanished, and cannot be written again (%s): trying again. Do not stop "
                  "this node until it has succeeded",
                  k->dir, name, error_text(code));
    k->failed |= code != 0;
}

/* Get the file's status; false if it is missing. Other errors leave *ret unchanged. */
static bool file_exists(const struct dir_keeper *k, const char *name, struct stat *ret)
{
    char *path = xasprintf("%s/%s", k->dir, name);
    bool there = stat(path, ret) == 0 || errno != ENOENT;

    free(path);
    return there;
}

static void cache_file(const struct dir_keeper *k, const char *name, struct copied *c)
{
    char *path = xasprintf("%s/%s", k->dir, name), *text = xmalloc(TEXT_BYTES);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, text, TEXT_BYTES - 1) : -1;

    if (len > 0 && fstat(fd, &c->st) == 0) {
        text[len] = '\0';
        free(c->text);
        c->text = xstrdup(text);
    }
    if (fd >= 0)
        close(fd);
    free(text);
    free(path);
}

static void restore_or_cache_file(struct dir_keeper *k, const char *name, struct copied *c)
{
    struct stat st = c->st;

    if (!file_exists(k, name, &st)) {
        if (c->text != NULL)
            log_restore_result(k, name, small_file_put_back(k->dir, name, c->text));
    } else if (st.st_ino != c->st.st_ino || st.st_mtim.tv_nsec != c->st.st_mtim.tv_nsec) {
        cache_file(k, name, c);
    }
}

/* Recreate missing directories. Restore the data directory's owner and mode even if it exists:
 * kept_files_make_dir() may have recreated it without them, to make raft/. */
static void restore_directories(struct dir_keeper *k)
{
    struct stat st;

    kept_files_make_dir(k->dir);
    if (stat(k->dir, &st) == 0 && st.st_ino != k->dir_st.st_ino) {
        if (chown(k->dir, k->dir_st.st_uid, k->dir_st.st_gid) != 0 ||
            chmod(k->dir, k->dir_st.st_mode & ALLPERMS) != 0)
            log_warn("daemon", "cannot give %s its former owner and mode: %s", k->dir,
                     strerror(errno));
        k->dir_st.st_ino = st.st_ino;
    }
    if (!file_exists(k, "resources", &st)) {
        char *path = xasprintf("%s/resources", k->dir);

        log_restore_result(k, "resources", mkdir(path, 0700) == 0 ? 0 : error_from_errno(errno));
        free(path);
    }
}

/* Recreate the lock file, and return whether it was missing or replaced. If so, the whole data
 * directory may have been restored from a backup, including the file `marks` that should detect
 * this. */
static bool restore_lock_file(struct dir_keeper *k)
{
    struct stat st = k->lock_st;

    if (file_exists(k, "lock", &st) && st.st_ino == k->lock_st.st_ino)
        return false;
    uint32_t code = data_dir_lock_again(k->data_dir);
    log_restore_result(k, "lock", code);
    return code == 0 && file_exists(k, "lock", &k->lock_st);
}

static void restore_missing_files(uv_work_t *work)
{
    struct dir_keeper *k = work->data;
    unsigned keys_seen = 0;
    struct stat st;

    k->was_failing = k->failed;
    k->failed = false;
    dir_watch_renew(&k->watch, k->dir, "keys");
    restore_directories(k);
    bool may_be_old = restore_lock_file(k);
    for (unsigned i = 0; i < COPIED_COUNT; i++)
        restore_or_cache_file(k, copied_names[i], &k->copied[i]);
    if (may_be_old || !file_exists(k, "marks", &st))
        log_restore_result(k, "marks", generation_store_restore(k->marks));
    for (unsigned i = 0; i < COUNT(key_names); i++)
        keys_seen |= file_exists(k, key_names[i], &st) ? 1U << i : 0;
    k->lacks_keys = (k->keys_seen & ~keys_seen) != 0;
    k->keys_seen |= keys_seen;
    k->lacks_secured = !file_exists(k, "secured", &st);
}

/* Cache the file `epoch` from memory, not from disk: an old epoch must never be restored. */
static void cache_epoch_file(struct dir_keeper *k)
{
    uint32_t epoch = data_dir_epoch(k->data_dir);

    if (epoch == EPOCH_FIRST)
        return;
    free(k->copied[EPOCH].text);
    k->copied[EPOCH].text = xasprintf("%" PRIu32 "\n", epoch);
}

static bool key_files_are_missing(const struct dir_keeper *k)
{
    return k->lacks_keys || (k->lacks_secured && keyring_is_secured(k->keyring));
}

static void on_files_checked(uv_work_t *work, int)
{
    struct dir_keeper *k = work->data;

    k->working = false;
    if (key_files_are_missing(k))
        keyring_rewrite_lost_files(k->keyring);
}

static void on_file_check_timer(uv_timer_t *timer)
{
    struct dir_keeper *k = timer->data;

    housekeeping_schedule(timer, on_file_check_timer, CHECK_MS);
    if (k->working ||
        (!k->failed && !key_files_are_missing(k) && dir_watch_is_unchanged(&k->watch)))
        return;
    cache_epoch_file(k);
    k->working = true;
    if (uv_queue_work(timer->loop, &k->work, restore_missing_files, on_files_checked) != 0)
        abort(); /* uv_queue_work() fails only without a function to call. */
}

struct dir_keeper *dir_keeper_open(uv_loop_t *loop, const char *dir, struct data_dir *data_dir,
                                   struct generation_store *marks, struct keyring *keyring)
{
    struct dir_keeper *k = xcalloc(1, sizeof *k);

    *k = (struct dir_keeper){.dir = dir, .data_dir = data_dir, .marks = marks, .keyring = keyring};
    k->dir_st = (struct stat){.st_mode = 0700, .st_uid = getuid(), .st_gid = getgid()};
    (void)stat(dir, &k->dir_st);
    (void)file_exists(k, "lock", &k->lock_st);
    k->work.data = k;
    restore_missing_files(&k->work);
    uv_timer_init(loop, &k->timer);
    k->timer.data = k;
    housekeeping_schedule(&k->timer, on_file_check_timer, CHECK_MS);
    return k;
}

void dir_keeper_close(struct dir_keeper *k)
{
    uv_close((uv_handle_t *)&k->timer, NULL);
}

void dir_keeper_free(struct dir_keeper *k)
{
    cache_epoch_file(k);
    restore_missing_files(&k->work);
    keyring_stop(k->keyring);
    on_files_checked(&k->work, 0);
    dir_watch_release(&k->watch);
    for (unsigned i = 0; i < COPIED_COUNT; i++)
        free(k->copied[i].text);
    free(k);
}
