#include "resources/inspect/discovery/watch.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "resources/inspect/discovery/helper.h"
#include "resources/inspect/discovery/unit.h"
#include "resources/inspect/discovery/unit_data.h"
#include "resources/inspect/recorder/data_watch.h"

/* A line of the file is a unit's InvocationID, one of these letters, and a path or an endpoint. */
enum observation : char { WROTE = 'w', CONNECTED = 'c' };

enum { STEP_US = 20000, BEGINNING_STEPS_MAX = 250, FILE_BYTES_MAX = 1 << 20 };

struct watcher {
    struct arena *a;
    struct text_set units; /* Their `shown`. */
    const char *cgroups[TEXT_SET_MAX];
    struct text_set *seen; /* For each unit. */
    uint64_t inode_sum;    /* Of the sockets at the last step. */
    int fd;
};

static const char *file_path(const char *dir, struct arena *a)
{
    return arena_printf(a, "%s/watched", dir);
}

/* The watcher keeps this file locked, and runs until it is removed. */
static const char *lock_path(const char *dir, const char *service, struct arena *a)
{
    return arena_printf(a, "%s/watching-%s", dir, service);
}

static void record(struct watcher *w, unsigned unit, enum observation kind, const char *what)
{
    if (w->seen[unit].count == TEXT_SET_MAX || text_set_has(&w->seen[unit], what) ||
        strchr(what, '\n') != nullptr)
        return;
    const char *line = arena_printf(
        w->a, "%s%c%s\n", helper_field(w->units.items[unit], "InvocationID", w->a), kind, what);

    text_set_add(&w->seen[unit], arena_strdup(w->a, what));
    (void)file_write_all(w->fd, line, strlen(line));
}

static void on_place(unsigned unit, const char *path, bool has_data, void *watcher)
{
    if (has_data)
        record(watcher, unit, WROTE, path);
}

/* To read the descriptors of all processes costs much, so it is done only after a change. */
static void record_connections(struct watcher *w)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const struct local_socket *sockets = local_sockets_list(&a);
    uint64_t sum = 0;

    for (const struct local_socket *socket = sockets; socket != nullptr; socket = socket->next)
        sum += socket->inode;
    for (unsigned i = 0; sum != w->inode_sum && i < w->units.count; i++) {
        struct subject unit = {.a = &a};

        subject_list_processes(&unit, w->cgroups[i]);
        processes_note_sockets(&unit, sockets);
        for (unsigned c = 0; c < unit.connects_to.count; c++)
            record(w, i, CONNECTED, unit.connects_to.items[c]);
        bytes_release(&unit.pids);
    }
    w->inode_sum = sum;
}

void watch_run(const char *dir, const char *service, struct arena *a)
{
    struct watcher w = {.a = a, .units = unit_list_running(a)};
    struct stat file;
    bool is_full = stat(file_path(dir, a), &file) == 0 && file.st_size > FILE_BYTES_MAX / 2;

    w.fd = open(file_path(dir, a),
                O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | (is_full ? O_TRUNC : 0), 0600);
    w.seen = arena_alloc(a, TEXT_SET_MAX * sizeof *w.seen);
    for (unsigned i = 0; i < w.units.count; i++)
        w.cgroups[i] = helper_field(w.units.items[i], "ControlGroup", a);
    struct data_watch *writes = data_watch_open(w.cgroups, w.units.count, on_place, &w);
    int lock = open(lock_path(dir, service, a), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    flock(lock, LOCK_SH);
    for (; lock >= 0 && fstat(lock, &file) == 0 && file.st_nlink > 0; usleep(STEP_US)) {
        if (writes != nullptr)
            data_watch_step(writes);
        record_connections(&w);
    }
    if (writes != nullptr)
        data_watch_close(writes);
    close(w.fd);
    close(lock);
}

bool watch_await(const char *dir, const char *service, struct arena *a)
{
    const char *path = lock_path(dir, service, a);
    bool is_locked = false;

    for (unsigned step = 0; !is_locked && step < BEGINNING_STEPS_MAX; step++, usleep(STEP_US)) {
        int lock = open(path, O_WRONLY | O_CLOEXEC);

        is_locked = lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0;
        if (lock >= 0)
            close(lock);
    }
    return is_locked;
}

void watch_finish(const char *dir, const char *service, struct arena *a)
{
    int lock = open(lock_path(dir, service, a), O_WRONLY | O_CLOEXEC);

    if (lock < 0)
        return;
    if (unlink(lock_path(dir, service, a)) == 0)
        flock(lock, LOCK_EX);
    close(lock);
}

void watch_recall(struct subject *unit, const char *dir)
{
    [[gnu::cleanup(bytes_release)]] struct bytes file = BYTES_INIT;
    const char *run = helper_field(unit->shown, "InvocationID", unit->a);
    size_t len = strlen(run);

    (void)file_load(file_path(dir, unit->a), 0, FILE_BYTES_MAX, &file);
    bytes_append(&file, "", 1);
    for (char *rest = (char *)file.data, *line; (line = strsep(&rest, "\n")) != nullptr;) {
        if (len == 0 || !text_starts_with(line, run))
            continue;
        if (line[len] == WROTE && line[len + 1] == '/')
            unit_data_note_written(unit, line + len + 1);
        else if (line[len] == CONNECTED)
            text_set_add(&unit->connects_to, arena_strdup(unit->a, line + len + 1));
    }
}
