#include "tests/sim/log_lives/life.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <raft/uv.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/memory.h"
#include "consensus/libraft/guard_private.h"
#include "consensus/storage/acked.h"
#include "consensus/storage/aio.h"
#include "consensus/storage/disk_check.h"
#include "consensus/storage/image.h"
#include "consensus/storage/segments.h"
#include "tests/sim/log_lives/faulty_disk.h"

enum {
    AT_ONCE_MAX = 8, /* Entries of one write. */
    FLYING_MAX = 6,  /* Writes under way. */
    ENTRY_MAX = 256, /* Bytes. */
    LOOKS_MAX = 10,  /* snapshot.c: so often it looks whether full segments are closed. */
    LOOK_MS = 100,
    NOTED_MAX = 256,
    WRITING_MS = 200, /* How long it may take to write the state for a snapshot. */
};

struct log {
    const struct life *life;
    struct known *known;
    uv_loop_t loop;
    struct raft_uv_transport transport;
    struct raft raft; /* Only its place: the guard finds it by raft_io.data. */
    struct raft_io io;
    struct acked *acked;
    struct guard *guard;
    uint64_t began_ms;
    unsigned flying;
    uint64_t cuts;          /* Writes from before the last one say nothing of the present log. */
    bool changing;          /* A cut or an installed snapshot is under way. */
    bool putting;           /* A snapshot is being written, */
    uint64_t due_ms;        /* or is asked for then, */
    uint64_t next_snapshot; /* with this last entry; 0: none. */
    uint64_t look_ms;
    unsigned looks;
    bool checking; /* The guard checks the files, and began while it could hold all of them. */
    ino_t noted[NOTED_MAX]; /* The files before that check. */
    unsigned noted_count;
    bool closed;
};

static void fail(const struct log *l, const char *format, ...)
    __attribute__((format(printf, 2, 3), noreturn));
static void fail(const struct log *l, const char *format, ...)
{
    char text[600];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    fprintf(stderr, "%s: %s; acknowledged: %" PRIu64 ", snapshot: %" PRIu64 "%s%s\n", l->life->dir,
            text, l->known->acked, l->known->snapshot,
            l->known->fatal[0] != '\0' ? "; the last process ended itself: " : "", l->known->fatal);
    _exit(LIFE_WRONG);
}

static void on_fatal(const char *text, void *data) __attribute__((noreturn));
static void on_fatal(const char *text, void *data)
{
    struct log *l = data;

    snprintf(l->known->fatal, sizeof l->known->fatal, "%s", text);
    if (l->life->deletes)
        fail(l, "deleted files have ended the process");
    _exit(LIFE_GAVE_UP);
}

/* --------------------------------------------------------------------- the start */

static int transport_begin(struct raft_uv_transport *t, raft_id id, const char *address)
{
    (void)t;
    (void)id;
    (void)address;
    return 0;
}

static void transport_end(struct raft_uv_transport *t, raft_uv_transport_close_cb cb)
{
    cb(t);
}

/* As consensus_open_dir() in consensus.c. */
static void mend_folder(struct log *l)
{
    const char *dir = l->life->dir;
    char *why = NULL;
    uint64_t cut;

    if (acked_open(dir, &l->acked) != 0)
        fail(l, "the mark of what was acknowledged cannot be opened");
    cut = acked_cut(l->acked);
    if (cut != 0 && (segments_repair(dir, cut, &why) != 0 || acked_set_cut(l->acked, 0) != 0))
        fail(l, "the cut before %" PRIu64 " cannot be finished: %s", cut, why);
    if (segments_close_left(dir, acked_open_segment(l->acked), &why) != 0 ||
        raft_files_check(dir, acked_index(l->acked), &why) != 0)
        fail(l, "the directory is refused: %s", why);
}

static void load(struct log *l)
{
    struct raft_snapshot *snapshot;
    struct raft_entry *entries;
    raft_index first;
    raft_term term;
    raft_id vote;
    size_t count;

    if (l->io.init(&l->io, 1, "1") != 0 ||
        l->io.load(&l->io, &term, &vote, &snapshot, &first, &entries, &count) != 0)
        fail(l, "the log cannot be loaded: %s", l->io.errmsg);
    if (!known_take(l->known, snapshot != NULL ? snapshot->index : 0, first, entries, count))
        fail(l, "the log is not the one that was written: %zu entries from %llu on, snapshot %llu",
             count, first, snapshot != NULL ? snapshot->index : 0);
}

static void open_log(struct log *l)
{
    uv_loop_init(&l->loop);
    l->transport =
        (struct raft_uv_transport){.version = 1, .init = transport_begin, .close = transport_end};
    mend_folder(l);
    if (raft_uv_init(&l->io, &l->loop, l->life->dir, &l->transport) != 0)
        fail(l, "raft_uv cannot begin");
    l->io.data = &l->raft;
    raft_uv_set_auto_recovery(&l->io, false);
    raft_uv_set_segment_size(&l->io, l->life->segment_size);
    l->guard = guard_open(&l->io, l->acked, on_fatal, l);
    guard_set_dir(l->guard, l->life->dir);
    load(l);
    guard_keep_files(l->guard, &l->loop, l->life->segment_size);
    aio_start_submit_thread();
}

/* ---------------------------------------------------------------------- writing */

struct append {
    struct raft_io_append request;
    struct log *log;
    uint64_t last, cuts;
    unsigned count;
    struct raft_entry entries[AT_ONCE_MAX];
};

static void on_appended(struct raft_io_append *request, int status)
{
    struct append *a = request->data;
    struct log *l = a->log;

    if (status == RAFT_CANCELED)
        return; /* The process ends. */
    if (status != 0)
        fail(l, "a write ended with %d, which the guard should have seen", status);
    l->flying--;
    if (a->cuts == l->cuts) {
        l->changing = false;
        if (a->last > l->known->acked)
            l->known->acked = a->last;
    }
    for (unsigned i = 0; i < a->count; i++)
        free(a->entries[i].buf.base);
    free(a);
}

static void append(struct log *l)
{
    struct append *a = xcalloc(1, sizeof *a);
    uint64_t first = known_present(l->known)->last + 1;

    a->log = l;
    a->request.data = a;
    a->cuts = l->cuts;
    a->count = 1 + (unsigned)rand() % AT_ONCE_MAX;
    for (unsigned i = 0; i < a->count; i++) {
        size_t len = 8 + (size_t)rand() % ENTRY_MAX / 8 * 8;
        uint64_t number = known_append(l->known);
        struct raft_entry *e = &a->entries[i];

        *e = (struct raft_entry){.term = 1, .type = RAFT_COMMAND};
        e->buf = (struct raft_buffer){.base = xcalloc(1, len), .len = len};
        memcpy(e->buf.base, &number, sizeof number);
    }
    a->last = known_present(l->known)->last;
    l->flying++;
    if (l->io.truncate(&l->io, first) != 0 ||
        l->io.append(&l->io, &a->request, a->entries, a->count, on_appended) != 0)
        fail(l, "a write was refused, and the guard went on");
}

/* Another leader has other entries from some point on, which was never committed. */
static void cut(struct log *l)
{
    uint64_t low = l->next_snapshot > l->known->snapshot ? l->next_snapshot : l->known->snapshot;
    uint64_t last = known_present(l->known)->last;

    if (last <= low + 1)
        return;
    known_cut(l->known, last - 1 - (uint64_t)rand() % (last - low < 12 ? last - low : 12));
    l->cuts++;
    l->changing = true;
    append(l);
}

/* -------------------------------------------------------------------- snapshots */

struct put {
    struct raft_io_snapshot_put request;
    struct raft_snapshot snapshot;
    struct raft_buffer state;
    struct log *log;
    bool installs;
};

static void on_put(struct raft_io_snapshot_put *request, int status)
{
    struct put *p = request->data;
    struct log *l = p->log;

    if (status == RAFT_CANCELED)
        return;
    if (status != 0)
        fail(l, "a snapshot ended with %d, which the guard should have seen", status);
    l->putting = false;
    l->known->snapshot = p->snapshot.index;
    if (p->installs) {
        l->changing = false;
        if (l->known->acked < p->snapshot.index)
            l->known->acked = p->snapshot.index;
    } else
        l->known->snapshots++;
    free(p->state.base);
    raft_configuration_close(&p->snapshot.configuration);
    free(p);
}

/* With `trailing` 0 it takes the place of the log, as one that the leader has sent. */
static void put(struct log *l, uint64_t last, unsigned trailing)
{
    struct put *p = xcalloc(1, sizeof *p);
    struct bytes image = BYTES_INIT;

    image_begin(&image);
    bytes_append(&image, "state", 5);
    image_end(&image, last);
    p->log = l;
    p->request.data = p;
    p->installs = trailing == 0;
    p->state = (struct raft_buffer){.base = image.data, .len = image.len};
    p->snapshot = (struct raft_snapshot){
        .index = last, .term = 1, .configuration_index = 1, .bufs = &p->state, .n_bufs = 1};
    raft_configuration_init(&p->snapshot.configuration);
    raft_configuration_add(&p->snapshot.configuration, 1, "1", RAFT_VOTER);
    l->putting = true;
    if (l->io.snapshot_put(&l->io, trailing, &p->request, &p->snapshot, on_put) != 0)
        fail(l, "a snapshot was refused, and the guard went on");
}

/* As snapshot.c: none before all full segments are closed; a segment that stays open ends the
 * process. The state takes a while to be written. */
static void begin_snapshot(struct log *l, uint64_t now_ms)
{
    if (now_ms < l->look_ms || l->known->acked <= l->known->snapshot + AT_ONCE_MAX)
        return;
    if (!segments_are_closed(l->life->dir)) {
        l->look_ms = now_ms + LOOK_MS;
        if (++l->looks == LOOKS_MAX)
            on_fatal("a full segment stays open", l);
        return;
    }
    l->looks = 0;
    l->next_snapshot = l->known->acked;
    l->due_ms = now_ms + (rand() % 2 == 0 ? 0 : (uint64_t)rand() % WRITING_MS);
}

static void install(struct log *l)
{
    uint64_t low = l->known->snapshot, last = known_present(l->known)->last;

    last = low + 1 + (uint64_t)rand() % (last - low + 30);
    known_install(l->known, last);
    l->cuts++;
    l->changing = true;
    put(l, last, 0);
}

/* --------------------------------------------------------------------- deleting */

/* Note the files that a check must find if it begins now. A segment that is still being prepared is
 * not among them. */
static void note_files(struct log *l)
{
    DIR *dir = opendir(l->life->dir);
    const struct dirent *entry;
    struct stat st;

    l->noted_count = 0;
    while (dir != NULL && (entry = readdir(dir)) != NULL && l->noted_count < NOTED_MAX) {
        bool is_open = strncmp(entry->d_name, "open-", strlen("open-")) == 0;

        if (fstatat(dirfd(dir), entry->d_name, &st, 0) == 0 &&
            (!is_open || (size_t)st.st_size >= l->life->segment_size))
            l->noted[l->noted_count++] = entry->d_ino;
    }
    if (dir != NULL)
        closedir(dir);
}

static bool was_noted(const struct log *l, ino_t inode)
{
    for (unsigned i = 0; i < l->noted_count; i++)
        if (l->noted[i] == inode)
            return true;
    return false;
}

/* Of the noted files, delete some or all, and then perhaps the whole directory. */
static void delete_files(struct log *l)
{
    DIR *dir = opendir(l->life->dir);
    const struct dirent *entry;
    bool all = rand() % 2 == 0;

    while (dir != NULL && (entry = readdir(dir)) != NULL)
        if (was_noted(l, entry->d_ino) && (all || rand() % 3 == 0))
            l->known->deleted += unlinkat(dirfd(dir), entry->d_name, 0) == 0;
    if (dir != NULL)
        closedir(dir);
    if (all && rand() % 2 == 0)
        rmdir(l->life->dir);
}

/* Delete files only right after a check, and only those that were there before it. What the guard
 * has never seen needs a new snapshot, which is the business of snapshot.c. Writes go on meanwhile,
 * and cuts and snapshots follow at once. */
static void watch_and_delete(struct log *l)
{
    bool quiet = !l->changing && !l->putting, was_checking = guard_is_checking_files(l->guard);

    if (l->life->deletes && !was_checking && quiet) {
        if (l->checking && rand() % 2 == 0)
            delete_files(l);
        note_files(l);
    }
    guard_watch(l->guard);
    l->checking = quiet && (was_checking ? l->checking : guard_is_checking_files(l->guard));
}

/* ------------------------------------------------------------------------- a life */

static void act(struct log *l, uint64_t now_ms)
{
    bool quiet = !l->putting && !l->changing && l->next_snapshot == 0;
    unsigned what = (unsigned)rand() % 1000;

    if (what < 700) {
        if (l->flying < FLYING_MAX)
            append(l);
    } else if (what < 730) {
        if (!l->changing && !l->putting)
            cut(l);
    } else if (what < 760) {
        if (quiet)
            begin_snapshot(l, now_ms);
    } else if (what < 766) {
        if (quiet)
            install(l);
    }
    if (l->next_snapshot != 0 && !l->changing && now_ms >= l->due_ms) {
        uint64_t since = l->next_snapshot - l->known->snapshot;
        put(l, l->next_snapshot, rand() % 2 == 0 ? (unsigned)since : 1 + (unsigned)rand() % 50);
        l->next_snapshot = 0;
    }
}

static void on_closed(struct raft_io *io)
{
    struct raft *raft = io->data;

    *(bool *)raft->data = true;
}

static void end(struct log *l) __attribute__((noreturn));
static void end(struct log *l)
{
    if (!l->life->deletes && rand() % 3 != 0)
        kill(getpid(), SIGKILL);
    l->raft.data = &l->closed;
    l->io.close(&l->io, on_closed);
    while (!l->closed)
        uv_run(&l->loop, UV_RUN_ONCE);
    acked_close(l->acked);
    _exit(LIFE_ENDED);
}

void life_run(const struct life *life)
{
    struct log *l = xcalloc(1, sizeof *l);
    uint64_t now_ms;

    srand(life->seed);
    l->life = life;
    l->known = life->known;
    open_log(l);
    l->known->lives++;
    l->known->fatal[0] = '\0';
    disk_begin_faults(life->faults, life->seed, &l->known->faults);
    l->began_ms = clock_boot_ms();
    while ((now_ms = clock_boot_ms()) < l->began_ms + life->ms) {
        act(l, now_ms);
        uv_run(&l->loop, UV_RUN_NOWAIT);
        watch_and_delete(l);
        if (rand() % 4 == 0)
            usleep(300);
    }
    end(l);
}
