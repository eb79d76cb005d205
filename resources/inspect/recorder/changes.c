#include "resources/inspect/recorder/changes.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "base/array.h"
#include "base/memory.h"
#include "resources/inspect/recorder/sources.h"

enum { WATCHES_MAX = 2048 };

struct watched_directory {
    int watch;
    UT_hash_handle by_watch, by_path;
    char path[];
};

void changes_open(struct changes *c)
{
    *c = (struct changes){.fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC)};
}

static void forget(struct changes *c, struct watched_directory *d)
{
    assert(c->by_watch != NULL && c->by_path != NULL);
    HASH_DELETE(by_watch, c->by_watch, d);
    HASH_DELETE(by_path, c->by_path, d);
    free(d);
}

void changes_close(struct changes *c)
{
    struct watched_directory *d, *next;

    HASH_ITER(by_watch, c->by_watch, d, next)
    forget(c, d);
    if (c->fd >= 0)
        close(c->fd);
}

bool path_may_be_reloaded(const struct noted_path *p)
{
    /* Packages change these directories, and then restart their services. */
    static const char *const packaged[] = {"/usr/lib", "/usr/lib64", "/usr/share", "/usr/bin",
                                           "/usr/sbin"};

    for (unsigned i = 0; i < COUNT(packaged); i++)
        if (path_is_within(p->path, packaged[i]))
            return false;
    return p->is_loaded && (p->use & (RECORD_READ | RECORD_LIST)) != 0 &&
           (p->use & (RECORD_RUN | RECORD_WRITE)) == 0;
}

static void watch_directory(struct changes *c, const char *path, size_t len,
                            const struct mount_table *mounts)
{
    struct watched_directory *d, *same = NULL;

    HASH_FIND(by_path, c->by_path, path, len, d);
    if (d != NULL || len == 0 || HASH_CNT(by_path, c->by_path) >= WATCHES_MAX)
        return;
    d = xcalloc(1, sizeof *d + len + 1);
    memcpy(d->path, path, len);
    d->watch = path_is_on_local_mounts(mounts, d->path)
                   ? inotify_add_watch(c->fd, d->path,
                                       IN_CLOSE_WRITE | IN_CREATE | IN_MOVE | IN_DELETE |
                                           IN_ONLYDIR | IN_DONT_FOLLOW)
                   : -1;
    if (d->watch < 0) {
        free(d);
        return;
    }
    HASH_FIND(by_watch, c->by_watch, &d->watch, sizeof d->watch, same);
    if (same != NULL) /* The directory was renamed. */
        forget(c, same);
    HASH_ADD(by_watch, c->by_watch, watch, sizeof d->watch, d);
    HASH_ADD(by_path, c->by_path, path, len, d);
}

void changes_watch(struct changes *c, const struct notes *n, const struct mount_table *mounts)
{
    for (const struct noted_path *p = n->paths; c->fd >= 0 && p != NULL; p = p->hh.next) {
        if (!path_may_be_reloaded(p))
            continue;
        size_t len = (p->use & RECORD_LIST) != 0 ? strlen(p->path)
                                                 : (size_t)(strrchr(p->path, '/') - p->path);

        watch_directory(c, p->path, len, mounts);
    }
}

static enum change change_of_mask(uint32_t mask)
{
    if ((mask & (IN_DELETE | IN_MOVED_FROM)) != 0)
        return CHANGE_REMOVED;
    return (mask & IN_CLOSE_WRITE) != 0 ? CHANGE_WRITTEN : CHANGE_CREATED;
}

void changes_read(struct changes *c,
                  void (*on_change)(const char *dir, const char *path, enum change what,
                                    void *data),
                  void *data)
{
    _Alignas(struct inotify_event) char buffer[16384];
    char path[PATH_MAX];
    ssize_t n = read(c->fd, buffer, sizeof buffer);

    for (ssize_t at = 0; at < n;) {
        const struct inotify_event *e = (const struct inotify_event *)(void *)(buffer + at);
        struct watched_directory *d;

        at += (ssize_t)(sizeof *e + e->len);
        HASH_FIND(by_watch, c->by_watch, &e->wd, sizeof e->wd, d);
        if (d != NULL && (e->mask & IN_IGNORED) != 0)
            forget(c, d);
        else if (d != NULL && e->len > 0 &&
                 snprintf(path, sizeof path, "%s/%s", d->path, e->name) < (int)sizeof path)
            on_change(d->path, path, change_of_mask(e->mask), data);
    }
}
