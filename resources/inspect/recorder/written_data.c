#include "resources/inspect/recorder/written_data.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uthash.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"
#include "resources/inspect/path_lookup.h"
#include "resources/inspect/places.h"
#include "resources/inspect/process_mounts.h"
#include "resources/inspect/recorder/file_events.h"
#include "resources/inspect/recorder/open_files.h"
#include "resources/inspect/recorder/sources.h"
#include "resources/inspect/start_record.h"

constexpr uint64_t SETTLE_MS = 200;   /* A file that is gone sooner was a temporary one. */
constexpr uint64_t RENAME_MS = 5000;  /* A temporary file gets its real name within this time. */
constexpr uint64_t RELOOK_MS = 500;   /* Between two looks at a path that causes no events. */
constexpr uint64_t RECHECK_MS = 5000; /* Between two checks that the places still have data. */
constexpr unsigned SUSPECTS_MAX = 256;
constexpr unsigned ENTRIES_MAX = 2048;
constexpr unsigned SEARCH_DEPTH = 8;
constexpr unsigned PLACES_MAX = 32;
constexpr unsigned PROCESSES_MAX = 32;

struct suspect {
    uint64_t due_ms, until_ms; /* The path is judged repeatedly until `until_ms`. */
    uint64_t since_ms;         /* For a directory: older files in it are of other writers. */
    unsigned depth;            /* How many levels of a directory are searched. */
    UT_hash_handle hh;
    char path[];
};

struct known_place {
    char *path;
    char *witness;     /* A data file in it; null: none is known. */
    uint64_t since_ms; /* Older files do not keep it a place. */
    struct known_place *next;
};

/* --------------------------------------------------------------------- files */

static const struct service_volume *find_volume(const struct written_data *w, const char *path)
{
    for (const struct service_volume *v = w->volumes; v != nullptr; v = v->next)
        if (path_is_within(path, v->path) && !place_is_standard_directory(v->path))
            return v;
    return nullptr;
}

static bool is_out_of_scope(const struct written_data *w, const char *path)
{
    const struct mount_entry *m = mount_table_containing(w->mounts, path);
    const struct service_volume *v = find_volume(w, path);

    return m == nullptr || strcmp(m->type, "tmpfs") == 0 || place_is_never_data(path) ||
           (v != nullptr && place_is_never_data(v->own));
}

/* A look at a file could wait for a server, or keep the cluster's storage busy. */
static bool must_not_touch(const struct written_data *w, const char *path)
{
    const struct mount_entry *m = mount_table_containing(w->mounts, path);

    return m == nullptr || m->role != MOUNT_FOREIGN ||
           (strcmp(m->type, "zfs") != 0 && !path_is_on_local_mounts(w->mounts, path));
}

/* Many stores call their segments and journals logs, too. But those are no text. */
static bool is_text(const char *path)
{
    char start[256];
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOATIME | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, start, sizeof start) : -1;

    if (fd >= 0)
        close(fd);
    return len <= 0 || memchr(start, '\0', (size_t)len) == nullptr;
}

static bool exists(const char *path)
{
    int pinned = path_pin(path);

    if (pinned >= 0)
        close(pinned);
    return pinned >= 0;
}

/* The Cache Directory Tagging Specification has the first name; a proxy's index has the second. */
static bool is_in_tagged_cache(const char *path, struct arena *a)
{
    while (!place_is_standard_directory(path = path_parent(path, a)))
        if (exists(arena_printf(a, "%s/CACHEDIR.TAG", path)) ||
            exists(arena_printf(a, "%s/swap.state", path)))
            return true;
    return false;
}

/* Compare ages, so that a step of the wall clock does not hide new files. */
static bool has_changed_since(const struct stat *s, uint64_t since_ms)
{
    uint64_t changed_ms =
        (uint64_t)s->st_ctim.tv_sec * 1000 + (uint64_t)s->st_ctim.tv_nsec / 1000000;

    return since_ms == 0 || changed_ms + clock_slewed_ms() > since_ms + clock_wall_ms();
}

struct search {
    const struct written_data *w;
    uint64_t since_ms; /* 0: a file of any age counts. */
    struct arena *a;
    unsigned entries;
    bool is_incomplete; /* A limit or an error has kept it from some files. */
};

/* Many services keep data in a directory below /etc, but its own files belong to the machine. */
static bool is_data_file(const struct search *s, const char *path, const char *pinned_path,
                         const struct stat *status)
{
    return S_ISREG(status->st_mode) && status->st_size > 0 &&
           strcmp(path_parent(path, s->a), "/etc") != 0 && has_changed_since(status, s->since_ms) &&
           !(place_may_be_text_log(path) && is_text(pinned_path)) &&
           !is_in_tagged_cache(path, s->a);
}

/* Get `path` if it is a data file, or one at most `depth` levels below it; null: none was found. */
static const char *find_data(struct search *s, const char *path, unsigned depth)
{
    const char *found = nullptr;
    struct stat status;

    if (is_out_of_scope(s->w, path) || must_not_touch(s->w, path) || place_is_expendable(path))
        return nullptr;
    int pinned = path_pin(path);

    if (pinned < 0) {
        s->is_incomplete |= errno != ENOENT;
        return nullptr;
    }
    const char *pinned_path = arena_printf(s->a, "/proc/self/fd/%d", pinned);
    bool is_file = fstat(pinned, &status) == 0 && !S_ISDIR(status.st_mode);
    DIR *dir = !is_file && depth > 0 ? opendir(pinned_path) : nullptr;

    if (is_file && is_data_file(s, path, pinned_path, &status))
        found = path;
    close(pinned);
    s->is_incomplete |= !is_file && dir == nullptr;
    if (dir == nullptr)
        return found;
    for (const struct dirent *e;
         found == nullptr && (e = readdir(dir)) != nullptr && ++s->entries < ENTRIES_MAX;)
        if (!name_is_in_list(e->d_name, ". .."))
            found = find_data(s, arena_printf(s->a, "%s/%s", path[1] ? path : "", e->d_name),
                              depth - 1);
    s->is_incomplete |= s->entries >= ENTRIES_MAX;
    closedir(dir);
    return found;
}

/* -------------------------------------------------------------------- places */

static bool is_covered(const struct written_data *w, const char *path)
{
    for (const struct known_place *p = w->places; p != nullptr; p = p->next)
        if (p->witness != nullptr && path_is_within(path, p->path))
            return true;
    return false;
}

/* A place never reaches above the file's mount, or above a path that the operator has accepted.
 * Such a path is one place, as is a mount of the cluster, so that they leave room for others. */
static const char *choose_place(const struct written_data *w, const char *file, struct arena *a)
{
    const struct service_volume *v = find_volume(w, file);
    const char *parent = path_parent(file, a), *place = place_top_directory(parent, a);
    const struct mount_entry *m = mount_table_containing(w->mounts, file);
    const char *limit = m->point;

    if (w->is_guest || place_is_standard_directory(parent))
        return file;
    if (v != nullptr)
        place = v->path;
    VALUE_EACH (path, w->accepted)
        if (path_is_within(file, path->str) && path_is_within(path->str, limit))
            limit = path->str;
    bool is_one_place = m->role != MOUNT_FOREIGN || path_is_within_any(file, w->accepted);

    return is_one_place || path_is_within(limit, place) ? limit : place;
}

static void remove_place(struct written_data *w, struct known_place *p)
{
    LL_DELETE(w->places, p);
    free(p->path);
    free(p->witness);
    free(p);
}

static void set_witness(struct known_place *p, const char *file)
{
    char *copy = xstrdup(file);

    free(p->witness);
    p->witness = copy;
}

static struct known_place *find_or_add_place(struct written_data *w, const char *path,
                                             uint64_t since_ms)
{
    struct known_place *p;

    for (p = w->places; p != nullptr; p = p->next)
        if (strcmp(p->path, path) == 0)
            return p;
    p = xmalloc(sizeof *p);
    *p = (struct known_place){.path = xstrdup(path), .since_ms = since_ms};
    LL_PREPEND(w->places, p);
    return p;
}

static void note_data_file(struct written_data *w, const char *file, uint64_t since_ms,
                           struct arena *a)
{
    struct known_place *p;
    unsigned count;

    LL_COUNT(w->places, p, count);
    if (count >= PLACES_MAX || is_covered(w, file))
        return;
    p = find_or_add_place(w, choose_place(w, file, a), since_ms);
    set_witness(p, file);
    w->on_place(p->path, true, w->data);
}

void written_data_inherit(struct written_data *w, const char *path)
{
    find_or_add_place(w, path, 0);
}

static void recheck_place(struct written_data *w, struct known_place *p, struct arena *a)
{
    struct search s = {.w = w, .since_ms = p->since_ms, .a = a};
    struct search of_any_age = {.w = w, .a = a};

    if (must_not_touch(w, p->path) ||
        (p->witness != nullptr && find_data(&of_any_age, p->witness, 0) != nullptr))
        return;
    set_witness(p, find_data(&s, p->path, SEARCH_DEPTH));
    if (p->witness != nullptr || s.is_incomplete)
        return;
    w->on_place(p->path, false, w->data);
    remove_place(w, p);
}

/* ------------------------------------------------------------------ suspects */

static void add_suspect(struct written_data *w, const char *path, struct suspect terms)
{
    struct suspect *s;

    if (is_out_of_scope(w, path))
        return;
    HASH_FIND_STR(w->suspects, path, s);
    if (s == nullptr) {
        s = xcalloc(1, sizeof *s + strlen(path) + 1);
        s->due_ms = clock_slewed_ms() + SETTLE_MS;
        s->since_ms = terms.since_ms;
        memcpy(s->path, path, strlen(path));
        HASH_ADD_STR(w->suspects, path, s);
    }
    s->since_ms = MIN(s->since_ms, terms.since_ms);
    s->until_ms = MAX(s->until_ms, terms.until_ms);
    s->depth = MAX(s->depth, terms.depth);
}

static uint64_t a_moment_ago_ms()
{
    return MAX(clock_slewed_ms(), RENAME_MS) - RENAME_MS;
}

/* No event reports a link, and not every file system reports renames. So a file may be elsewhere by
 * now: in its own directory, or, as in a maildir, in one beside the directory for temporary files.
 */
static void follow_rename(struct written_data *w, const struct suspect *s, struct arena *a)
{
    const char *parent = path_parent(s->path, a);
    struct suspect terms = {.since_ms = a_moment_ago_ms(), .depth = 1};

    if (strcmp(path_name(parent), "tmp") == 0) {
        parent = path_parent(parent, a);
        terms.depth++;
    }
    add_suspect(w, parent, terms);
}

static void judge_suspect(struct written_data *w, struct suspect *s, struct arena *a)
{
    struct search search = {.w = w, .since_ms = MAX(s->since_ms, w->ready_ms), .a = a};

    if (w->ready_ms == 0 || is_covered(w, s->path) || must_not_touch(w, s->path))
        return;
    const char *file = find_data(&search, s->path, s->depth);

    if (file != nullptr) {
        note_data_file(w, file, search.since_ms, a);
    } else if (s->depth == 0 && !exists(s->path)) {
        follow_rename(w, s, a);
        s->until_ms = 0;
    }
}

uint64_t written_data_judge(struct written_data *w, bool is_final)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    uint64_t now_ms = clock_slewed_ms(), next_ms = UINT64_MAX;

    /* A suspect may add another one, which then comes last. */
    for (struct suspect *s = w->suspects, *next; s != nullptr; s = next) {
        bool is_due = is_final || s->due_ms <= now_ms;

        if (is_due) {
            judge_suspect(w, s, &a);
            s->due_ms = now_ms + RELOOK_MS;
        }
        next = s->hh.next;
        if (is_due && (s->until_ms <= now_ms || HASH_COUNT(w->suspects) > SUSPECTS_MAX / 2)) {
            HASH_DEL(w->suspects, s);
            free(s);
        } else {
            next_ms = MIN(next_ms, s->due_ms);
        }
    }
    if (is_final || w->recheck_ms <= now_ms) {
        for (struct known_place *p = w->places, *next; p != nullptr; p = next) {
            next = p->next;
            recheck_place(w, p, &a);
        }
        /* All services do that at the same times, so that an idle process wakes up once. */
        w->recheck_ms = (now_ms / RECHECK_MS + 1) * RECHECK_MS;
    }
    return w->places != nullptr ? MIN(next_ms, w->recheck_ms) : next_ms;
}

/* An event's path may be as the node sees it or as the service does, so both become suspects. The
 * wrong one names no file that has just changed. */
static void add_readings(struct written_data *w, const char *path, struct suspect terms)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};

    if (HASH_COUNT(w->suspects) >= SUSPECTS_MAX)
        written_data_judge(w, true);
    for (const struct service_volume *v = w->volumes; v != nullptr; v = v->next)
        if (path_is_within(path, v->own))
            add_suspect(w, path_rebase(path, v->own, v->path, &a), terms);
    add_suspect(w, path, terms);
}

void written_data_note(struct written_data *w, const char *path, struct mute mute)
{
    if (mute.path != nullptr)
        add_readings(
            w, mute.path,
            (struct suspect){.since_ms = a_moment_ago_ms(), .until_ms = mute.until_ms, .depth = 1});
    if (w->ready_ms != 0 && !is_covered(w, path))
        add_readings(w, path,
                     (struct suspect){.until_ms = place_is_expendable(path)
                                                      ? clock_slewed_ms() + RENAME_MS
                                                      : 0});
}

void written_data_search(struct written_data *w, const char *directory, uint64_t since_ms)
{
    const struct suspect terms = {.since_ms = since_ms, .depth = SEARCH_DEPTH};

    if (directory != nullptr)
        add_readings(w, directory, terms);
    for (const struct service_volume *v = w->volumes; directory == nullptr && v != nullptr;
         v = v->next)
        add_suspect(w, v->path, terms);
}

/* ----------------------------------------------------------------- processes */

struct visit {
    struct written_data *w;
    struct mount_table mounts; /* Empty if the process has the node's. */
    struct arena arena;
};

static void add_volume(struct written_data *w, const char *own, const char *path)
{
    struct service_volume *v;

    for (v = w->volumes; v != nullptr; v = v->next)
        if (strcmp(v->own, own) == 0 && strcmp(v->path, path) == 0)
            return;
    v = xmalloc(sizeof *v);
    *v = (struct service_volume){.own = xstrdup(own), .path = xstrdup(path)};
    LL_PREPEND(w->volumes, v);
}

static void on_open_file(const char *path, unsigned use, void *data)
{
    struct visit *v = data;
    struct search search = {.w = v->w, .a = &v->arena};
    const struct mount_entry *m = mount_table_containing(&v->mounts, path);

    if (m != nullptr) {
        const char *source = process_mount_on_node(m, v->w->mounts, &v->arena);

        if (source == nullptr)
            return;
        path = path_rebase(path, m->point, source, &v->arena);
    }
    if (use != RECORD_WRITE || is_out_of_scope(v->w, path) || is_covered(v->w, path))
        return;
    if (must_not_touch(v->w, path) ? !place_is_expendable(path) && !place_may_be_text_log(path)
                                   : find_data(&search, path, 0) != nullptr)
        note_data_file(v->w, path, 0, &v->arena);
}

static void visit_process(struct written_data *w, pid_t pid, bool with_files)
{
    struct visit v = {.w = w};
    struct open_files_visit files = {.on_path = on_open_file, .data = &v};
    struct arena *a = &v.arena;

    if (!file_is_same(arena_printf(a, "/proc/%d/ns/mnt", pid), "/proc/self/ns/mnt"))
        mount_table_read(AT_FDCWD, arena_printf(a, "/proc/%d/mountinfo", pid), a, &v.mounts);
    bool is_container = process_has_own_root(&v.mounts, w->mounts);

    for (const struct mount_entry *m = v.mounts.entries; m < v.mounts.entries + v.mounts.count;
         m++) {
        const char *source =
            m->read_only || m->point[1] == '\0' ? nullptr : process_mount_on_node(m, w->mounts, a);

        if (source != nullptr && (is_container || strcmp(source, m->point) != 0))
            add_volume(w, m->point, source);
    }
    if (with_files)
        open_files_visit(pid, &files);
    bytes_release(&files.sockets);
    arena_release(a);
}

void written_data_visit(struct written_data *w, const struct bytes *pids, bool with_files)
{
    for (size_t i = 0; i < MIN(pids_count(pids), PROCESSES_MAX); i++)
        visit_process(w, pids_get(pids, i), with_files);
    for (const struct service_volume *v = w->volumes; v != nullptr; v = v->next)
        if (!file_events_cover(w->events, w->mounts, mount_table_containing(w->mounts, v->path)))
            add_suspect(w, v->path, (struct suspect){.depth = SEARCH_DEPTH});
}

void written_data_release(struct written_data *w)
{
    for (struct suspect *s = w->suspects, *next; s != nullptr; s = next) {
        next = s->hh.next;
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
        HASH_DEL(w->suspects, s);
        free(s);
    }
    while (w->places != nullptr)
        remove_place(w, w->places);
    for (struct service_volume *v; (v = w->volumes) != nullptr; free(v)) {
        w->volumes = v->next;
        free(v->own);
        free(v->path);
    }
}
