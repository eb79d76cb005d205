#include "consensus/storage/segments.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "consensus/storage/raft_files.h"

bool segments_sync(const char *dir)
{
    return file_sync(dir);
}

/* Get the next entry of a folder. Returns NULL at the end, and also on an error: in that case *ok
 * is false and errno is set. */
static const struct dirent *next_entry(DIR *d, bool *ok)
{
    errno = 0;
    const struct dirent *entry = readdir(d);

    *ok = entry != NULL || errno == 0;
    return entry;
}

/* Return whether an open segment has been written to; one that was only prepared begins with
 * zeros. Also true if the file is gone: it may just have been closed and renamed, and the list of
 * files that was read earlier lacks the new name. */
static bool is_written(const char *dir, const char *name)
{
    char *path = xasprintf("%s/%s", dir, name);
    uint8_t word[RAFT_WORD + 1] = {0};
    ssize_t n = file_read_prefix(path, (char *)word, sizeof word);

    free(path);
    return n < 0 || raft_file_u64(word) != 0;
}

bool segments_end_before(const char *dir, uint64_t index)
{
    DIR *d = opendir(dir);
    const struct dirent *entry;
    bool good = d != NULL;
    uint64_t first, last;

    while (good && (entry = next_entry(d, &good)) != NULL) {
        enum raft_file_kind kind = raft_file_kind(entry->d_name, &first, &last);
        if (kind == RAFT_FILE_CLOSED)
            good = last < index;
        else if (kind == RAFT_FILE_OPEN)
            good = !is_written(dir, entry->d_name);
    }
    if (d != NULL)
        closedir(d);
    return good;
}

bool segments_are_closed(const char *dir)
{
    DIR *d = opendir(dir);
    const struct dirent *entry;
    bool good = d != NULL;
    uint64_t first, last;
    unsigned written = 0;

    while (good && (entry = next_entry(d, &good)) != NULL)
        if (raft_file_kind(entry->d_name, &first, &last) == RAFT_FILE_OPEN &&
            is_written(dir, entry->d_name))
            written++;
    if (d != NULL)
        closedir(d);
    return good && written <= 1;
}

/* --------------------------------------------------------------- repairing */

struct file {
    char *name; /* Owned. */
    enum raft_file_kind kind;
    uint64_t first, last;
};

struct listing {
    const char *dir;
    struct file *files;
    unsigned count;
    uint64_t snapshot; /* Last entry in the newest complete snapshot; 0: none. */
    uint64_t reach;    /* Snapshot and closed segments before the cut have no gap up to here. */
};

/* Return whether the snapshot has its .meta file, which is written first. */
static bool has_meta(const char *dir, const char *snapshot)
{
    char *path = xasprintf("%s/%s.meta", dir, snapshot);
    bool there = access(path, F_OK) == 0 || errno != ENOENT;

    free(path);
    return there;
}

static void note(struct listing *l, const char *name)
{
    struct file f = {0};

    f.kind = raft_file_kind(name, &f.first, &f.last);
    if (f.kind == RAFT_FILE_SNAPSHOT && f.last > l->snapshot && has_meta(l->dir, name))
        l->snapshot = f.last;
    if (f.kind != RAFT_FILE_CLOSED && (f.kind != RAFT_FILE_OPEN || !is_written(l->dir, name)))
        return;
    f.name = xstrdup(name);
    l->files = xrealloc(l->files, (l->count + 1) * sizeof *l->files);
    l->files[l->count++] = f;
}

static uint32_t list(const char *dir, struct listing *l)
{
    DIR *d = opendir(dir);
    const struct dirent *entry;
    bool good = d != NULL;
    uint32_t code;

    *l = (struct listing){.dir = dir};
    while (good && (entry = next_entry(d, &good)) != NULL)
        note(l, entry->d_name);
    code = good ? 0 : error_from_errno(errno);
    if (d != NULL)
        closedir(d);
    return code;
}

static void listing_release(struct listing *l)
{
    for (unsigned i = 0; i < l->count; i++)
        free(l->files[i].name);
    free(l->files);
}

static uint64_t reach(const struct listing *l, uint64_t cut)
{
    uint64_t end = l->snapshot;
    bool more = true;

    while (more) {
        more = false;
        for (unsigned i = 0; i < l->count; i++) {
            const struct file *f = &l->files[i];
            if (f->kind != RAFT_FILE_CLOSED || f->first >= cut || f->first > end + 1 ||
                f->last <= end)
                continue;
            end = f->last;
            more = true;
        }
    }
    return end;
}

/* Return whether `f`, which ends at the cut, is the new copy of a segment whose old one still
 * exists. */
static bool is_new_copy(const struct listing *l, const struct file *f, uint64_t cut)
{
    for (unsigned i = 0; f->last + 1 == cut && i < l->count; i++)
        if (l->files[i].kind == RAFT_FILE_CLOSED && l->files[i].first == f->first &&
            l->files[i].last > f->last)
            return true;
    return false;
}

static bool is_to_go(const struct listing *l, const struct file *f, uint64_t cut)
{
    if (l->snapshot + 1 >= cut)
        return true;
    if (f->kind == RAFT_FILE_OPEN)
        return l->reach + 1 >= cut;
    return f->first >= cut || is_new_copy(l, f, cut);
}

static uint32_t drop(const struct listing *l, const struct file *f, char **ret_why)
{
    char *path = xasprintf("%s/%s", l->dir, f->name);
    uint32_t code = unlink(path) == 0 ? 0 : error_from_errno(errno);

    if (code == 0)
        log_warn("raft", "removed %s, left over from a Raft log truncation", f->name);
    else
        *ret_why = xasprintf("cannot remove %s, left over from a Raft log truncation: %s", path,
                             error_text(code));
    free(path);
    return code;
}

static uint32_t sync_all(const struct listing *l, char **ret_why)
{
    if (segments_sync(l->dir))
        return 0;
    *ret_why = xasprintf("cannot write directory %s", l->dir);
    return error_from_errno(EIO);
}

/* Make the folder durable, then remove all files for which is_to_go() holds. Remove open segments
 * first, because the decision about them depends on the closed ones. */
static uint32_t drop_all(const struct listing *l, uint64_t cut, char **ret_why)
{
    static const enum raft_file_kind order[] = {RAFT_FILE_OPEN, RAFT_FILE_CLOSED};
    uint32_t code = sync_all(l, ret_why);

    for (unsigned k = 0; k < 2 && code == 0; k++) {
        for (unsigned i = 0; i < l->count && code == 0; i++)
            if (l->files[i].kind == order[k] && is_to_go(l, &l->files[i], cut))
                code = drop(l, &l->files[i], ret_why);
        if (code == 0)
            code = sync_all(l, ret_why);
    }
    return code;
}

uint32_t segments_repair(const char *dir, uint64_t cut, char **ret_why)
{
    struct listing l;
    uint32_t code = list(dir, &l);

    l.reach = reach(&l, cut);
    if (code == 0)
        code = drop_all(&l, cut, ret_why);
    else
        *ret_why = xasprintf("cannot read directory %s: %s", dir, error_text(code));
    listing_release(&l);
    return code;
}

/* ------------------------------------------------------- segments left open */

uint64_t segments_open_first(const char *dir)
{
    struct listing l;
    uint64_t closed = 0;
    bool good = list(dir, &l) == 0;

    for (unsigned i = 0; i < l.count; i++)
        if (l.files[i].kind == RAFT_FILE_CLOSED && l.files[i].last > closed)
            closed = l.files[i].last;
    listing_release(&l);
    return good ? (closed != 0 ? closed : l.snapshot) + 1 : 0;
}

/* Get the first segment of that kind that begins at `index` or later; NULL if there is none. */
static const struct file *first_segment(const struct listing *l, enum raft_file_kind kind,
                                        uint64_t index)
{
    const struct file *next = NULL;

    for (unsigned i = 0; i < l->count; i++)
        if (l->files[i].kind == kind && l->files[i].first >= index &&
            (next == NULL || l->files[i].first < next->first))
            next = &l->files[i];
    return next;
}

static bool is_in_closed(const struct listing *l, uint64_t index)
{
    for (unsigned i = 0; i < l->count; i++)
        if (l->files[i].kind == RAFT_FILE_CLOSED && l->files[i].first <= index &&
            l->files[i].last >= index)
            return true;
    return false;
}

/* Return whether entry `index` is missing before a closed segment. */
static bool is_missing(const struct listing *l, uint64_t index)
{
    return !is_in_closed(l, index) && first_segment(l, RAFT_FILE_CLOSED, index) != NULL;
}

/* Get the first entry of the last gap in the log: between two closed segments, or between the
 * snapshot and the first of them. 0: there is none. */
static uint64_t gap(const struct listing *l)
{
    uint64_t missing = is_missing(l, l->snapshot + 1) ? l->snapshot + 1 : 0;

    for (unsigned i = 0; i < l->count; i++) {
        uint64_t next = l->files[i].last + 1;
        if (l->files[i].kind == RAFT_FILE_CLOSED && is_missing(l, next) && next > missing)
            missing = next;
    }
    return missing;
}

/* Do what raft_uv does to close a segment. */
static bool close_segment(const char *dir, const char *path, size_t len, const char *closed)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool good = fd >= 0 && ftruncate(fd, (off_t)len) == 0 && fsync(fd) == 0;

    if (fd >= 0)
        close(fd);
    return good && rename(path, closed) == 0 && segments_sync(dir);
}

/* Close segment `f`, whose first entry is `first`. */
static uint32_t close_as(const struct listing *l, const struct file *f, uint64_t first,
                         char **ret_why)
{
    const struct file *next = first_segment(l, RAFT_FILE_CLOSED, first);
    char *path = xasprintf("%s/%s", l->dir, f->name), *closed = NULL;
    uint64_t entries = 0;
    size_t len;
    uint32_t code = raft_segment_measure(path, &entries, &len);
    uint64_t last = first + entries - 1;

    if (code != 0) {
        *ret_why = xasprintf("cannot read %s: %s", path, error_text(code));
    } else if (entries != 0 && (next == NULL || next->first == last + 1)) {
        closed = xasprintf("%s/%016" PRIu64 "-%016" PRIu64, l->dir, first, last);
        if (close_segment(l->dir, path, len, closed)) {
            log_warn("raft", "Raft log segment %s was left open: closed as %s", f->name,
                     closed + strlen(l->dir) + 1);
        } else {
            code = error_from_errno(errno);
            *ret_why = xasprintf("cannot close %s as %s: %s", path, closed, error_text(code));
        }
    } /* Otherwise leave the segment alone: its entries do not belong there. */
    free(closed);
    free(path);
    return code;
}

uint32_t segments_close_left(const char *dir, struct acked_open open, char **ret_why)
{
    struct listing l;
    uint32_t code = list(dir, &l);
    const struct file *f = first_segment(&l, RAFT_FILE_OPEN, 0);

    if (code != 0)
        *ret_why = xasprintf("cannot read directory %s: %s", dir, error_text(code));
    else if (f != NULL && open.first != 0 && open.first <= open.snapshot &&
             open.snapshot == l.snapshot && !is_in_closed(&l, l.snapshot))
        code = close_as(&l, f, open.first, ret_why);
    else if (f != NULL && gap(&l) != 0)
        code = close_as(&l, f, gap(&l), ret_why);
    listing_release(&l);
    return code;
}
