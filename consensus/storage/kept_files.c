#include "consensus/storage/kept_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "consensus/storage/raft_files.h"
#include "consensus/storage/segments.h"

enum { NAME_BYTES = 96, COPY_BYTES = 1 << 20 };

struct kept {
    char name[NAME_BYTES];
    enum raft_file_kind kind;
    uint64_t first, last; /* The numbers in the file's name: see raft_file_kind(). */
    uint64_t number;      /* The N in the segment's present or former name open-N; 0: unknown. */
    int fd;               /* Read descriptor that keeps the file's data alive; -1: closed. */
    ino_t inode;
    bool seen;       /* The last directory listing has the file. */
    int writer;      /* raft_uv's write descriptor for this file, as last found; -1: none. */
    int replacement; /* Descriptor of the restored file, which will replace `writer`; -1: none. */
    ino_t former_inode; /* The inode of the vanished file that `writer` still refers to. */
};

struct kept_files {
    const char *dir;
    size_t segment_bytes;
    struct kept *files;
    size_t count;
    uint64_t highest;    /* Highest number of an open segment so far. */
    uint64_t lowest;     /* raft_uv has closed or removed all open segments below this number. */
    ino_t metadata[2];   /* Inodes of the files with term and vote; 0: not known. */
    bool incomplete;     /* The current check could not open some Raft file. */
    uint64_t whole_from; /* No segment open-N with N >= this number was missed by the checks. */
    uint64_t lost;       /* Raft entries up to this index may be missing on disk. */
    bool failing;        /* The last file check failed, and has logged why. */
    struct kept_result result;
};

struct kept_files *kept_files_new(const char *dir, size_t segment_bytes)
{
    struct kept_files *k = xcalloc(1, sizeof *k);

    *k = (struct kept_files){.dir = dir, .segment_bytes = segment_bytes};
    return k;
}

/* -------------------------------------------------------- closing tracked files */

static void close_kept_file(struct kept *f)
{
    close(f->fd);
    f->fd = -1;
}

static void remove_closed_files_from_list(struct kept_files *k)
{
    size_t count = 0;

    for (size_t i = 0; i < k->count; i++)
        if (k->files[i].fd >= 0)
            k->files[count++] = k->files[i];
    k->count = count;
}

static bool is_snapshot(const struct kept *f)
{
    return f->kind == RAFT_FILE_SNAPSHOT || f->kind == RAFT_FILE_SNAPSHOT_META;
}

void kept_files_release_before(struct kept_files *k, uint64_t keep)
{
    for (struct kept *f = k->files; f < k->files + k->count; f++)
        if (is_snapshot(f) || (f->kind == RAFT_FILE_CLOSED && f->last < keep))
            close_kept_file(f);
    remove_closed_files_from_list(k);
}

void kept_files_release_from(struct kept_files *k, uint64_t index)
{
    for (struct kept *f = k->files; f < k->files + k->count; f++)
        if (f->kind == RAFT_FILE_OPEN || (f->kind == RAFT_FILE_CLOSED && f->last >= index))
            close_kept_file(f);
    remove_closed_files_from_list(k);
}

void kept_files_free(struct kept_files *k)
{
    if (k == NULL)
        return;
    for (size_t i = 0; i < k->count; i++)
        close_kept_file(&k->files[i]);
    free(k->files);
    free(k);
}

bool kept_files_any_deleted(const struct kept_files *k)
{
    struct stat st;

    for (size_t i = 0; i < k->count; i++)
        if (fstat(k->files[i].fd, &st) == 0 && st.st_nlink == 0)
            return true;
    return false;
}

/* ----------------------------------------------------------- keeping files open */

static struct kept *find_by_inode(const struct kept_files *k, ino_t inode)
{
    for (size_t i = 0; i < k->count; i++)
        if (k->files[i].inode == inode)
            return &k->files[i];
    return NULL;
}

static bool name_is_tracked(const struct kept_files *k, const char *name)
{
    for (size_t i = 0; i < k->count; i++)
        if (strcmp(k->files[i].name, name) == 0)
            return true;
    return false;
}

static void set_file_name_and_kind(struct kept *f, const char *name)
{
    snprintf(f->name, sizeof f->name, "%s", name);
    f->kind = raft_file_kind(name, &f->first, &f->last);
    if (f->kind == RAFT_FILE_OPEN)
        f->number = f->first;
}

/* Return whether a Raft segment has entries: a preallocated, unused one begins with zeros. */
static bool segment_has_entries(int fd)
{
    uint8_t word[RAFT_WORD] = {0};

    return pread(fd, word, sizeof word, 0) < 0 || raft_file_u64(word) != 0;
}

/* Open the Raft file at `path`, and track it as `name`. Returns NULL if it no longer has `inode`,
 * or is a segment that is still being prepared: raft_uv removes that itself if the disk is full. */
static struct kept *track_file(struct kept_files *k, const char *path, const char *name,
                               ino_t inode)
{
    struct kept f = {
        .fd = open(path, O_RDONLY | O_CLOEXEC), .inode = inode, .writer = -1, .replacement = -1};
    struct stat st;

    if (f.fd < 0) {
        k->incomplete = true;
        return NULL;
    }
    set_file_name_and_kind(&f, name);
    if (fstat(f.fd, &st) != 0 || st.st_ino != inode ||
        (f.kind == RAFT_FILE_OPEN && (size_t)st.st_size < k->segment_bytes &&
         !segment_has_entries(f.fd))) {
        close(f.fd);
        return NULL;
    }
    k->files = xrealloc(k->files, (k->count + 1) * sizeof *k->files);
    k->files[k->count] = f;
    return &k->files[k->count++];
}

/* Return whether an untracked segment file duplicates entries of the Raft log, which means that it
 * was restored from a backup. The next start would append such an open segment's entries again. */
static bool is_stale_segment(const struct kept_files *k, const char *name)
{
    uint64_t first = 0, last = 0;
    enum raft_file_kind kind = raft_file_kind(name, &first, &last);

    for (const struct kept *f = k->files; f < k->files + k->count; f++)
        if (f->kind == RAFT_FILE_CLOSED &&
            ((kind == RAFT_FILE_OPEN && first == f->number) ||
             (kind == RAFT_FILE_CLOSED && first <= f->last && last >= f->first)))
            return true;
    return kind == RAFT_FILE_OPEN && first < k->lowest;
}

static void rename_stale_segment(const struct kept_files *k, const char *path, const char *name)
{
    char *aside = xasprintf("%s/stale-%s", k->dir, name);

    if (rename(path, aside) == 0) {
        segments_sync(k->dir);
        log_warn("raft",
                 "%s is from an old copy of the Raft log: renamed it to %s, which can be deleted",
                 path, aside);
    }
    free(aside);
}

/* Return whether metadata1 or metadata2 is there, and was not replaced: an old copy would take back
 * a vote. raft_uv writes these files in place. */
static bool metadata_file_is_intact(struct kept_files *k, unsigned i)
{
    char *path = xasprintf("%s/metadata%u", k->dir, i + 1);
    ino_t former = k->metadata[i];
    struct stat st;

    k->metadata[i] = stat(path, &st) == 0 ? st.st_ino : 0;
    free(path);
    return k->metadata[i] != 0 && (former == 0 || former == k->metadata[i]);
}

static void track_listed_file(struct kept_files *k, const char *name)
{
    uint64_t first, last;
    struct stat st;

    if (raft_file_kind(name, &first, &last) == RAFT_FILE_OTHER || strlen(name) >= NAME_BYTES)
        return;
    char *path = xasprintf("%s/%s", k->dir, name);
    if (stat(path, &st) != 0) {
        k->incomplete = true;
    } else if (S_ISREG(st.st_mode)) {
        struct kept *f = find_by_inode(k, st.st_ino);
        bool is_new = f == NULL && !name_is_tracked(k, name);
        if (is_new && is_stale_segment(k, name))
            rename_stale_segment(k, path, name);
        else if (is_new)
            f = track_file(k, path, name, st.st_ino);
        if (f != NULL && f->kind == RAFT_FILE_OPEN)
            set_file_name_and_kind(f, name); /* raft_uv renames a segment when it closes it. */
        if (f != NULL && strcmp(f->name, name) == 0)
            f->seen = true;
    }
    free(path);
}

static bool scan_directory(struct kept_files *k)
{
    struct dirent **names;
    int count = scandir(k->dir, &names, NULL, NULL);

    for (int i = 0; i < count; i++) {
        track_listed_file(k, names[i]->d_name);
        free(names[i]);
    }
    if (count >= 0)
        free(names);
    return count >= 0;
}

/* Track the deleted file behind `fd` if it is an open Raft segment in `dir`; else return NULL. */
static struct kept *track_deleted_open_segment(struct kept_files *k, const char *dir, int fd,
                                               ino_t inode)
{
    char link[32], target[PATH_MAX + NAME_BYTES];

    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t len = readlink(link, target, sizeof target - 1);
    target[len > 0 ? len : 0] = '\0';
    char *name = strrchr(target, '/');
    if (name == NULL || strncmp(name, "/open-", strlen("/open-")) != 0)
        return NULL;
    *name++ = '\0';
    name[strcspn(name, " ")] = '\0'; /* The kernel appends " (deleted)". */
    return strcmp(target, dir) == 0 && !name_is_tracked(k, name) ? track_file(k, link, name, inode)
                                                                 : NULL;
}

/* Record `fd` as a segment's writer if raft_uv writes an open segment through it, even a renamed or
 * deleted one. `dir` must have no symbolic links. */
static void record_fd_if_segment_writer(struct kept_files *k, const char *dir, int fd)
{
    struct stat st, held;

    if ((fcntl(fd, F_GETFL) & O_ACCMODE) != O_WRONLY || fstat(fd, &st) != 0)
        return;
    struct kept *f = find_by_inode(k, st.st_ino);
    if (f == NULL && st.st_nlink == 0)
        f = track_deleted_open_segment(k, dir, fd, st.st_ino);
    if (f != NULL && fstat(f->fd, &held) == 0 && held.st_dev == st.st_dev)
        f->writer = fd;
}

/* Find raft_uv's descriptors of the open segments: it has no call that reports them. Returns false
 * if they cannot be listed. */
static bool find_segment_write_fds(struct kept_files *k)
{
    char *dir = realpath(k->dir, NULL);
    struct dirent **names;
    int count = scandir("/proc/self/fd", &names, NULL, NULL);

    for (size_t i = 0; i < k->count; i++)
        k->files[i].writer = -1;
    for (int i = 0; i < count; i++) {
        if (names[i]->d_name[0] != '.')
            record_fd_if_segment_writer(k, dir != NULL ? dir : k->dir,
                                        (int)strtol(names[i]->d_name, NULL, 10));
        free(names[i]);
    }
    if (count >= 0)
        free(names);
    free(dir);
    return count >= 0;
}

static void note_lowest_open_segment(struct kept_files *k)
{
    uint64_t lowest = UINT64_MAX;

    for (size_t i = 0; i < k->count; i++)
        if (k->files[i].kind == RAFT_FILE_OPEN && k->files[i].number < lowest)
            lowest = k->files[i].number;
    if (lowest != UINT64_MAX && !k->incomplete)
        k->lowest = lowest;
}

/* Detect open segments that no check has seen: raft_uv numbers them consecutively. A gap after the
 * last written one hides no entries: raft_uv removes its unused segments when it closes the log. */
static void note_segment_number_gaps(struct kept_files *k)
{
    uint64_t highest = k->highest;

    for (size_t i = 0; i < k->count; i++)
        if (k->files[i].number > highest && segment_has_entries(k->files[i].fd))
            highest = k->files[i].number;
    for (uint64_t number = k->highest + 1; number < highest; number++) {
        size_t i = 0;
        while (i < k->count && k->files[i].number != number)
            i++;
        if (i == k->count)
            k->whole_from = number + 1;
    }
    k->highest = highest;
}

/* ------------------------------------------------------ restoring deleted files */

static bool path_does_not_exist(const char *path)
{
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* Create the first missing directory in the path `dir`, following symbolic links. */
static bool make_first_missing_directory(const char *dir)
{
    enum { STEPS_MAX = 256 };
    char *path = xstrdup(dir);
    bool made = false;

    for (unsigned i = 0; path != NULL && i < STEPS_MAX; i++) {
        char target[PATH_MAX] = "", *copy = xstrdup(path), *next = NULL;
        const char *parent = dirname(copy);

        if (path_does_not_exist(parent))
            next = xstrdup(parent);
        else if (readlink(path, target, sizeof target - 1) > 0)
            next = target[0] == '/' ? xstrdup(target) : xasprintf("%s/%s", parent, target);
        else
            made = mkdir(path, 0700) == 0;
        if (made)
            segments_sync(parent);
        free(copy);
        free(path);
        path = next;
    }
    free(path);
    return made;
}

bool kept_files_make_dir(const char *dir)
{
    if (!path_does_not_exist(dir))
        return false;
    /* Another thread may make some of the directories meanwhile. */
    for (unsigned failures = 0; failures < 3 && path_does_not_exist(dir);)
        failures += !make_first_missing_directory(dir);
    if (path_does_not_exist(dir))
        return false;
    log_warn("raft", "the directory %s has vanished: recreated it", dir);
    return true;
}

static bool copy_bytes(int from, int to, off_t len)
{
    uint8_t *buffer = xmalloc(COPY_BYTES);
    bool good = true;

    for (off_t at = 0; good && at < len; at += COPY_BYTES) {
        size_t n = len - at < COPY_BYTES ? (size_t)(len - at) : COPY_BYTES;
        errno = EIO; /* The errno to report for a short read or write. */
        good = pread(from, buffer, n, at) == (ssize_t)n && pwrite(to, buffer, n, at) == (ssize_t)n;
    }
    free(buffer);
    return good;
}

static void report_restore_failure(struct kept_files *k, const char *name, uint32_t code)
{
    if (!k->failing && !k->result.failed)
        log_error("raft",
                  "%s/%s has vanished, and cannot be recreated (%s): retrying. Do not stop this "
                  "node until that succeeds, or its data will be lost",
                  k->dir, name, error_text(code));
    k->result.failed = true;
}

/* Restore a vanished Raft file: copy the first `used` bytes of `f` to a new file `name` of `size`
 * bytes, and track the new file instead. */
static void recreate_vanished_file(struct kept_files *k, struct kept *f, const char *name,
                                   off_t used, off_t size)
{
    /* If this process crashes, raft_uv removes the tmp- file at the next start. */
    char *tmp = xasprintf("%s/tmp-restore", k->dir), *path = xasprintf("%s/%s", k->dir, name);
    int to = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int fd = to >= 0 ? open(tmp, O_RDONLY | O_CLOEXEC) : -1;
    struct stat st;

    if (fd < 0 || fstat(fd, &st) != 0 ||
        (size > 0 && (errno = posix_fallocate(to, 0, size)) != 0) || !copy_bytes(f->fd, to, used) ||
        fsync(to) != 0 || rename(tmp, path) != 0) {
        report_restore_failure(k, name, error_from_errno(errno));
        unlink(tmp);
        goto close_files;
    }
    segments_sync(k->dir);
    log_warn("raft", "%s has vanished: recreated it. Do not delete the files of a running node",
             path);
    k->result.restored = true;
    close_kept_file(f);
    if (name != f->name)
        set_file_name_and_kind(f, name);
    f->former_inode = f->inode;
    f->inode = st.st_ino;
    f->seen = true;
    f->fd = fd;
    fd = -1;
    if (f->kind == RAFT_FILE_OPEN) {
        f->replacement = to;
        to = -1;
    }

close_files:
    if (fd >= 0)
        close(fd);
    if (to >= 0)
        close(to);
    free(path);
    free(tmp);
}

static void restore_file(struct kept_files *k, struct kept *f)
{
    struct stat st;

    if (fstat(f->fd, &st) != 0)
        report_restore_failure(k, f->name, error_from_errno(errno));
    else
        recreate_vanished_file(
            k, f, f->name, f->kind != RAFT_FILE_OPEN || segment_has_entries(f->fd) ? st.st_size : 0,
            st.st_size);
}

void kept_files_replace_writer_fds(struct kept_files *k)
{
    for (struct kept *f = k->files; f < k->files + k->count; f++) {
        struct stat st;

        if (f->replacement < 0)
            continue;
        /* raft_uv may have closed its descriptor meanwhile, if the log is being closed. */
        if (fstat(f->writer, &st) == 0 && st.st_ino == f->former_inode) {
            (void)fcntl(f->replacement, F_SETFL, fcntl(f->writer, F_GETFL)); /* Keep O_DIRECT. */
            if (dup3(f->replacement, f->writer, O_CLOEXEC) < 0)
                abort(); /* dup3() cannot fail: both descriptors are open. */
        }
        close(f->replacement);
        f->replacement = -1;
    }
}

/* ---------------------------------------------------------------- open segments */

static const struct kept *find_segment_ending_at(const struct kept_files *k, uint64_t index)
{
    for (size_t i = 0; i < k->count; i++)
        if (k->files[i].kind == RAFT_FILE_CLOSED && k->files[i].last == index)
            return &k->files[i];
    return NULL;
}

/* Get the newest open segment with entries whose number is below `number`; NULL: none. */
static struct kept *find_previous_written_segment(const struct kept_files *k, uint64_t number)
{
    struct kept *found = NULL;

    for (struct kept *f = k->files; f < k->files + k->count; f++)
        if (f->kind == RAFT_FILE_OPEN && f->number < number &&
            (found == NULL || f->number > found->number) && segment_has_entries(f->fd))
            found = f;
    return found;
}

/* Restore open segment `f`, which ends with entry `last`, if it has vanished. `is_newest`: the log
 * ends there. Returns the number of its entries; 0 if they are not known. */
static uint64_t restore_written_segment(struct kept_files *k, struct kept *f, uint64_t last,
                                        bool is_newest)
{
    char link[32], name[NAME_BYTES];
    uint64_t entries;
    size_t len;

    snprintf(link, sizeof link, "/proc/self/fd/%d", f->fd);
    if (raft_segment_measure(link, &entries, &len) != 0 || entries == 0 || entries > last)
        return 0;
    snprintf(name, sizeof name, "%016" PRIu64 "-%016" PRIu64, last - entries + 1, last);
    if (!f->seen && is_newest && f->writer >= 0)
        restore_file(k, f);
    else if (!f->seen)
        recreate_vanished_file(k, f, name, (off_t)len, (off_t)len);
    return entries;
}

/* Restore the open segments. Their names do not show their entries, so count back from the end of
 * the log. Stop before the snapshot, where raft_uv may have removed segments, and before a segment
 * that was never kept open: the count could be wrong there. */
static void restore_open_segments(struct kept_files *k, struct kept_log log)
{
    uint64_t last = log.last, number = UINT64_MAX;

    while (last != 0 && last >= log.snapshot) {
        const struct kept *closed = find_segment_ending_at(k, last);
        struct kept *f = closed == NULL ? find_previous_written_segment(k, number) : NULL;
        uint64_t entries = closed != NULL ? last - closed->first + 1 : 0;

        if (f != NULL && f->number >= k->whole_from) {
            number = f->number;
            entries = restore_written_segment(k, f, last, last == log.last);
        }
        if (entries == 0 || entries > last)
            break;
        last -= entries;
    }
    if (last > log.snapshot && last > k->lost)
        k->lost = last;
    for (struct kept *f = k->files; f < k->files + k->count; f++) {
        if (f->kind != RAFT_FILE_OPEN || f->seen)
            continue;
        if (f->writer >= 0)
            restore_file(k, f);
        else if (!k->result.failed)
            close_kept_file(f);
    }
}

/* --------------------------------------------------------------------- checking */

static bool snapshot_files_are_tracked(const struct kept_files *k, uint64_t index)
{
    unsigned kinds = 0;

    for (size_t i = 0; i < k->count; i++)
        if (is_snapshot(&k->files[i]) && k->files[i].last == index)
            kinds |= k->files[i].kind == RAFT_FILE_SNAPSHOT ? 1 : 2;
    return index == 0 || kinds == 3;
}

/* Get the highest Raft index after the snapshot that no segment has, in a gap; 0: no gap. */
static uint64_t find_last_missing_entry(const struct kept_files *k, uint64_t snapshot)
{
    uint64_t missing = 0;

    for (const struct kept *f = k->files; f < k->files + k->count; f++)
        if (f->kind == RAFT_FILE_CLOSED && f->first > snapshot + 1 && f->first - 1 > missing &&
            find_segment_ending_at(k, f->first - 1) == NULL)
            missing = f->first - 1;
    return missing;
}

/* raft_uv writes to one open segment and preallocates two more. If fewer than three are tracked,
 * one may have been deleted before any check saw it. */
static bool too_few_open_segments_are_tracked(const struct kept_files *k)
{
    unsigned count = 0;

    for (size_t i = 0; i < k->count; i++)
        count += k->files[i].kind == RAFT_FILE_OPEN;
    return count < 3;
}

static bool all_files_are_listed(const struct kept_files *k)
{
    for (size_t i = 0; i < k->count; i++)
        if (!k->files[i].seen)
            return false;
    return true;
}

/* Find out which files have vanished. Returns false if the directory cannot be read. */
static bool find_vanished_files(struct kept_files *k, uint64_t snapshot)
{
    k->incomplete = false;
    for (size_t i = 0; i < k->count; i++)
        k->files[i].seen = false;
    if (!scan_directory(k))
        return false;
    /* List again: readdir() may miss a segment during raft_uv's one and only rename of it. */
    if ((!all_files_are_listed(k) || find_last_missing_entry(k, snapshot) != 0) &&
        !scan_directory(k))
        return false;
    /* Find the segments that raft_uv still writes to: a deleted one would otherwise look closed. */
    if ((too_few_open_segments_are_tracked(k) || !all_files_are_listed(k)) &&
        !find_segment_write_fds(k))
        return false;
    note_lowest_open_segment(k);
    note_segment_number_gaps(k);
    k->result.metadata_files =
        (unsigned)metadata_file_is_intact(k, 0) + metadata_file_is_intact(k, 1);
    return true;
}

struct kept_result kept_files_check(struct kept_files *k, struct kept_log log)
{
    bool opens_vanished = false;

    k->result = (struct kept_result){0};
    if (!find_vanished_files(k, log.snapshot)) {
        if (!k->failing)
            log_error("raft", "the files in %s cannot be checked (%s): trying again", k->dir,
                      error_text(error_from_errno(errno)));
        k->failing = true;
        return (struct kept_result){.unreadable = true};
    }
    for (struct kept *f = k->files; f < k->files + k->count; f++) {
        if (f->seen)
            continue;
        if (f->kind != RAFT_FILE_OPEN)
            restore_file(k, f);
        else if (f->writer < 0 && !segment_has_entries(f->fd))
            close_kept_file(f); /* raft_uv removes a segment that it has not used. */
        else
            opens_vanished = true;
    }
    remove_closed_files_from_list(k);
    if (opens_vanished && log.is_idle)
        restore_open_segments(k, log);
    remove_closed_files_from_list(k);
    k->result.needs_idle = opens_vanished && !log.is_idle;
    /* Missing entries need no snapshot while a full segment is still open, since that segment may
     * hold them (hazard unreported-truncate-error). */
    k->result.needs_snapshot = !snapshot_files_are_tracked(k, log.snapshot) ||
                               (k->lost != 0 && k->lost >= log.snapshot) ||
                               (!opens_vanished && find_last_missing_entry(k, log.snapshot) != 0 &&
                                segments_are_closed(k->dir));
    if (!k->result.needs_idle || k->result.failed)
        k->failing = k->result.failed;
    return k->result;
}
