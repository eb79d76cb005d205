#include "resources/inspect/recorder/mutes.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/fanotify.h>
#include <sys/param.h>
#include <uthash.h>

#include "base/clock.h"
#include "base/memory.h"

/* A file is busy after this many events, and a directory after writes to this many files. */
constexpr unsigned BUSY_COUNT = 16;
constexpr uint64_t COUNTING_MS = 2000;
constexpr uint64_t FIRST_MUTE_MS = 250;
constexpr uint64_t LAST_MUTE_MS = 16000;
constexpr unsigned TALLIES_MAX = 4096;

struct tally {
    unsigned count;
    bool is_muted, is_directory;
    enum source_group group;
    uint64_t until_ms; /* When the mute ends, or else the counting. */
    uint64_t mute_ms;  /* The length of the last mute. */
    UT_hash_handle hh;
    char path[];
};

/* With FAN_MARK_IGNORED_MASK, every kernel applies a directory's ignore mask to its files only if
 * the directory's own mask asks for their events. */
static bool change_mark(const struct mutes *m, const struct tally *t, unsigned verb)
{
    int group = m->sources->groups[SOURCE_WRITES][t->group];
    uint64_t events = source_events(SOURCE_WRITES, t->group);
    unsigned flags = verb | FAN_MARK_DONT_FOLLOW;
    unsigned ignore = FAN_MARK_IGNORED_MASK | FAN_MARK_IGNORED_SURV_MODIFY;

    return path_is_on_local_mounts(m->mounts, t->path) &&
           fanotify_mark(group, flags | ignore, events, AT_FDCWD, t->path) == 0 &&
           (!t->is_directory ||
            fanotify_mark(group, flags, events | FAN_EVENT_ON_CHILD, AT_FDCWD, t->path) == 0);
}

/* Returns null if the table is full. */
static struct tally *find_tally(struct mutes *m, const struct file_event *e, size_t len)
{
    struct tally *t;

    HASH_FIND(hh, m->tallies, e->path, len, t);
    if (t != nullptr || HASH_COUNT(m->tallies) >= TALLIES_MAX)
        return t;
    t = xcalloc(1, sizeof *t + len + 1);
    memcpy(t->path, e->path, len);
    t->is_directory = e->path[len] != '\0';
    t->group = e->place != nullptr ? GROUP_OF_HANDLES : GROUP_OF_DESCRIPTORS;
    t->until_ms = clock_slewed_ms() + COUNTING_MS;
    HASH_ADD(hh, m->tallies, path, len, t);
    return t;
}

static void count_event(const struct mutes *m, struct tally *t)
{
    if (t->is_muted || ++t->count % BUSY_COUNT != 0 || !change_mark(m, t, FAN_MARK_ADD))
        return;
    t->is_muted = true;
    t->mute_ms = MIN(MAX(2 * t->mute_ms, FIRST_MUTE_MS), LAST_MUTE_MS);
    t->until_ms = clock_slewed_ms() + t->mute_ms;
}

struct mute mutes_count(struct mutes *m, const struct file_event *e)
{
    struct tally *directory = find_tally(m, e, (size_t)(strrchr(e->path, '/') - e->path));
    struct tally *t = directory;

    if (directory != nullptr && !directory->is_muted) {
        t = find_tally(m, e, strlen(e->path));
        if (t == nullptr || (t->count == 0 && t->mute_ms == 0))
            count_event(m, directory);
        if (t != nullptr)
            count_event(m, t);
        if (directory->is_muted)
            t = directory;
    }
    return t != nullptr && t->is_muted ? (struct mute){t->path, t->until_ms} : (struct mute){};
}

static void remove_tally(struct mutes *m, struct tally *t)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
    HASH_DEL(m->tallies, t);
    free(t);
}

void mutes_clear(struct mutes *m)
{
    for (unsigned i = 0; i < GROUP_COUNT; i++)
        fanotify_mark(m->sources->groups[SOURCE_WRITES][i], FAN_MARK_FLUSH, 0, AT_FDCWD, nullptr);
    while (m->tallies != nullptr) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
        remove_tally(m, m->tallies);
    }
}

uint64_t mutes_expire(struct mutes *m)
{
    uint64_t now_ms = clock_slewed_ms(), next_ms = UINT64_MAX;

    for (struct tally *t = m->tallies, *next; t != nullptr; t = next) {
        next = t->hh.next;
        if (t->until_ms > now_ms) {
            next_ms = t->is_muted ? MIN(next_ms, t->until_ms) : next_ms;
        } else if (!t->is_muted) {
            remove_tally(m, t);
        } else if (change_mark(m, t, FAN_MARK_REMOVE)) {
            t->is_muted = false;
            t->until_ms = now_ms + COUNTING_MS;
        } else { /* The file was renamed, and has taken its mark along. */
            mutes_clear(m);
            return UINT64_MAX;
        }
    }
    return next_ms;
}
