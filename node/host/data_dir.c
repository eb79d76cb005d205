#include "node/host/data_dir.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/scan.h"
#include "base/memory.h"
#include "consensus/storage/epoch.h"
#include "node/host/small_file.h"

enum { DISK_DIGITS = 32 };

struct data_dir {
    char *dir;
    char *raft_dir;
    char disk[DISK_DIGITS + 1];
    uint32_t epoch;
    int lock_fd;
};

static uint32_t make_dir(const char *path, char **ret_why)
{
    if (mkdir(path, 0700) == 0 || errno == EEXIST)
        return 0;
    uint32_t code = error_from_errno(errno);
    *ret_why = xasprintf("cannot create directory %s: %s", path, strerror(errno));
    return code;
}

/* Make a directory that holds secrets. It may have been copied back with other modes, and the data
 * directory itself may be open to others for the sake of a socket in it. */
static uint32_t make_private_dir(const char *path, char **ret_why)
{
    uint32_t code = make_dir(path, ret_why);

    if (code == 0)
        (void)chmod(path, 0700);
    return code;
}

static uint32_t make_dirs(struct data_dir *d, char **ret_why)
{
    char *resources = xasprintf("%s/resources", d->dir);
    uint32_t code = make_dir(d->dir, ret_why);

    if (code == 0)
        code = make_private_dir(d->raft_dir, ret_why);
    if (code == 0)
        code = make_private_dir(resources, ret_why);
    free(resources);
    return code;
}

static uint32_t take_lock(struct data_dir *d, char **ret_why)
{
    char *path = xasprintf("%s/lock", d->dir);
    uint32_t code = 0;

    d->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (d->lock_fd < 0) {
        code = error_from_errno(errno);
        *ret_why = xasprintf("cannot open %s: %s", path, strerror(errno));
    } else if (flock(d->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        code = ERROR_BUSY;
        *ret_why = xasprintf("another holdfastd runs on %s (it holds %s)", d->dir, path);
        close(d->lock_fd);
        d->lock_fd = -1;
    }
    free(path);
    return code;
}

uint32_t data_dir_lock_again(struct data_dir *d)
{
    int former = d->lock_fd;
    char *why = NULL;
    uint32_t code = take_lock(d, &why);

    if (code == 0)
        close(former);
    else
        d->lock_fd = former;
    free(why);
    return code;
}

static bool is_identity(const char *text)
{
    size_t n = 0;

    while (isxdigit((unsigned char)text[n]))
        n++;
    return n == DISK_DIGITS && text[n] == '\0';
}

static uint32_t make_identity(struct data_dir *d, char **ret_why)
{
    uint8_t raw[DISK_DIGITS / 2];
    char text[DISK_DIGITS + 2];

    if (getrandom(raw, sizeof raw, 0) != (ssize_t)sizeof raw) {
        *ret_why = xasprintf("cannot get random numbers: %s", strerror(errno));
        return ERROR_GEN_FAILURE;
    }
    for (size_t i = 0; i < sizeof raw; i++)
        snprintf(d->disk + 2 * i, 3, "%02x", raw[i]);
    snprintf(text, sizeof text, "%s\n", d->disk);
    uint32_t code = small_file_write(d->dir, "identity", text);
    if (code != 0)
        *ret_why = xasprintf("cannot write %s/identity: %s", d->dir, error_text(code));
    return code;
}

static uint32_t read_identity(struct data_dir *d, char **ret_why)
{
    char *text = small_file_read(d->dir, "identity");
    uint32_t code = 0;

    if (text == NULL)
        return make_identity(d, ret_why);
    if (errno != 0) {
        code = small_file_read_error(d->dir, "identity", ret_why);
    } else if (is_identity(text)) {
        memcpy(d->disk, text, DISK_DIGITS + 1);
    } else {
        code = ERROR_FILE_CORRUPT;
        *ret_why = xasprintf("%s/identity is damaged", d->dir);
    }
    free(text);
    return code;
}

static uint32_t refuse_condemned(const struct data_dir *d, char **ret_why)
{
    char *why = small_file_read(d->dir, "diverged");

    if (why == NULL)
        return 0;
    if (errno != 0) { /* The file may not even exist. */
        uint32_t code = small_file_read_error(d->dir, "diverged", ret_why);

        free(why);
        return code;
    }
    *ret_why = xasprintf(
        "%s must not be used any more: %s", d->dir,
        why[0] != '\0' ? why : "this node's replica was found to differ from the other nodes");
    free(why);
    return ERROR_FILE_CORRUPT;
}

static uint32_t read_epoch(struct data_dir *d, char **ret_why)
{
    char *text = small_file_read(d->dir, "epoch");
    const char *at = text;
    uint32_t code = 0;

    d->epoch = EPOCH_FIRST;
    if (text != NULL && errno != 0) {
        code = small_file_read_error(d->dir, "epoch", ret_why);
    } else if (text != NULL && !scan_u32(&at, &d->epoch)) {
        code = ERROR_FILE_CORRUPT;
        *ret_why = xasprintf("%s/epoch is damaged", d->dir);
    }
    free(text);
    return code;
}

uint32_t data_dir_open(const char *data_dir, struct data_dir **ret, char **ret_why)
{
    struct data_dir *d = xcalloc(1, sizeof *d);
    char pid[32];

    d->lock_fd = -1;
    d->dir = xstrdup(data_dir);
    d->raft_dir = xasprintf("%s/raft", data_dir);
    uint32_t code = make_dirs(d, ret_why);
    if (code == 0)
        code = take_lock(d, ret_why);
    if (code == 0)
        code = refuse_condemned(d, ret_why);
    if (code == 0)
        code = read_identity(d, ret_why);
    if (code == 0)
        code = read_epoch(d, ret_why);
    if (code != 0) {
        data_dir_close(d);
        return code;
    }
    /* Go on if this fails: a full disk must not keep the node from coming back. */
    snprintf(pid, sizeof pid, "%ld\n", (long)getpid());
    (void)small_file_write(d->dir, "pid", pid);
    *ret = d;
    return 0;
}

void data_dir_close(struct data_dir *d)
{
    if (d == NULL)
        return;
    if (d->lock_fd >= 0) { /* Otherwise `pid` is another daemon's. */
        char *path = xasprintf("%s/pid", d->dir);
        unlink(path);
        free(path);
        close(d->lock_fd);
    }
    free(d->raft_dir);
    free(d->dir);
    free(d);
}

const char *data_dir_disk(const struct data_dir *d)
{
    return d->disk;
}

const char *data_dir_raft_dir(const struct data_dir *d)
{
    return d->raft_dir;
}

uint32_t data_dir_epoch(const struct data_dir *d)
{
    return d->epoch;
}

uint32_t data_dir_set_epoch(struct data_dir *d, uint32_t epoch)
{
    char text[32];

    assert(epoch >= d->epoch);
    if (epoch == d->epoch)
        return 0;
    snprintf(text, sizeof text, "%" PRIu32 "\n", epoch);
    uint32_t code = small_file_write(d->dir, "epoch", text);
    if (code == 0)
        d->epoch = epoch;
    return code;
}

void data_dir_condemn(const struct data_dir *d, const char *why)
{
    char *text = xasprintf("%s\n", why);
    char *path = xasprintf("%s/diverged", d->dir);

    if (small_file_write(d->dir, "diverged", text) != 0) {
        /* An empty file is enough to condemn the directory, and may still fit on a full disk. */
        int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
        if (fd >= 0)
            close(fd);
        (void)small_file_sync(d->dir);
    }
    free(path);
    free(text);
}
