#include "resources/inspect/discovery/watch.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/os/spawn.h"
#include "base/text.h"
#include "resources/inspect/discovery/helper.h"
#include "resources/inspect/discovery/unit_data.h"
#include "resources/inspect/recorder/data_watch.h"

/* A line of the file is a unit's InvocationID, one of these letters, and a path or an endpoint. */
enum observation : char { WROTE = 'w', CONNECTED = 'c' };

enum { STEP_US = 20000, BEGINNING_MS = 5000, FILE_BYTES_MAX = 1 << 20 };

struct watcher {
    struct subject *s;
    uint64_t inode_sum; /* Of the sockets at the last step. */
    int fd;
};

static const char *file_path(const struct subject *s)
{
    return arena_printf(s->a, "%s/watched", value_text(s->question, "dir"));
}

/* The watcher keeps this file locked, and runs until it is removed. */
static const char *lock_path(const struct subject *s)
{
    return arena_printf(s->a, "%s/watching-%s", value_text(s->question, "dir"),
                        value_text(s->question, "service"));
}

static void record(struct watcher *w, unsigned index, enum observation kind, const char *what)
{
    struct subject *unit = w->s->units[index];

    if (unit->watched.count == TEXT_SET_MAX || text_set_has(&unit->watched, what) ||
        strchr(what, '\n') != nullptr)
        return;
    text_set_add(&unit->watched, arena_strdup(unit->a, what));
    dprintf(w->fd, "%s%c%s\n", helper_field(unit->shown, "InvocationID", unit->a), kind, what);
}

static void on_place(unsigned index, const char *path, bool has_data, void *watcher)
{
    if (has_data)
        record(watcher, index, WROTE, path);
}

/* To read the descriptors of all processes costs much, so it is done only after a change. */
static void record_connections(struct watcher *w, const char *const *cgroups)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const struct local_socket *sockets = local_sockets_list(&a);
    uint64_t sum = 0;

    for (const struct local_socket *socket = sockets; socket != nullptr; socket = socket->next)
        sum += socket->inode;
    for (unsigned i = 0; sum != w->inode_sum && i < w->s->examined_count; i++) {
        struct subject unit = {.a = &a};

        subject_list_processes(&unit, cgroups[i]);
        processes_note_sockets(&unit, sockets);
        for (unsigned c = 0; c < unit.connects_to.count; c++)
            record(w, i, CONNECTED, unit.connects_to.items[c]);
        bytes_release(&unit.pids);
    }
    w->inode_sum = sum;
}

/* The watcher tells its parent that it has begun by a byte of output, and by closing that. */
[[noreturn]] static void watch_units(struct subject *s, pid_t daemon)
{
    uint64_t end_ms = clock_boot_ms() + DISCOVERY_MS + value_number(s->question, "watch_ms");
    const char *cgroups[COUNT(s->units)];
    struct stat file;
    int reset = stat(file_path(s), &file) == 0 && file.st_size > FILE_BYTES_MAX / 2 ? O_TRUNC : 0;
    struct watcher w = {.s = s,
                        .fd = open(file_path(s), O_WRONLY | O_CREAT | O_APPEND | reset, 0600)};

    for (unsigned i = 0; i < s->examined_count; i++)
        cgroups[i] = helper_field(s->units[i]->shown, "ControlGroup", s->a);
    struct data_watch *writes = data_watch_open(cgroups, s->examined_count, on_place, &w);

    if (writes == nullptr || w.fd < 0 || !file_write_all(STDOUT_FILENO, "", 1))
        _exit(1);
    close(STDOUT_FILENO);
    while (fstat(SPAWN_PASSED_FD, &file) == 0 && file.st_nlink > 0 && clock_boot_ms() < end_ms &&
           kill(daemon, 0) == 0) {
        data_watch_step(writes);
        record_connections(&w, cgroups);
        usleep(STEP_US);
    }
    data_watch_close(writes);
    _exit(0);
}

bool watch_start(struct subject *s)
{
    int lock = open(lock_path(s), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    pid_t daemon = getppid();
    [[gnu::cleanup(spawn_release)]] struct spawn child = {};

    if (lock < 0)
        return false;
    flock(lock, LOCK_SH);
    if (spawn_fork(&child, &(struct spawn_plan){.input = SPAWN_NULL,
                                                .output = SPAWN_PIPE,
                                                .errors = SPAWN_NULL,
                                                .passed = lock,
                                                .closes_others = true,
                                                .output_bytes_max = 1,
                                                .group = SPAWN_OWN_SESSION,
                                                .is_detached = true,
                                                .limit_ms = BEGINNING_MS,
                                                .drain_ms = BEGINNING_MS}))
        watch_units(s, daemon);
    close(lock);
    return spawn_wait(&child, SPAWN_FOREVER) && child.output.len > 0;
}

void watch_finish(const struct subject *s)
{
    int lock = open(lock_path(s), O_WRONLY | O_CLOEXEC);

    if (lock < 0)
        return;
    if (unlink(lock_path(s)) == 0)
        flock(lock, LOCK_EX);
    close(lock);
}

void watch_recall(const struct subject *s, struct subject *unit)
{
    [[gnu::cleanup(bytes_release)]] struct bytes file = BYTES_INIT;
    const char *run = helper_field(unit->shown, "InvocationID", unit->a);
    size_t len = strlen(run);

    (void)file_load(file_path(s), 0, FILE_BYTES_MAX, &file);
    bytes_append(&file, "", 1);
    for (char *rest = (char *)file.data, *line; (line = strsep(&rest, "\n")) != nullptr;) {
        if (len == 0 || !text_starts_with(line, run))
            continue;
        if (line[len] == WROTE && line[len + 1] == '/')
            unit_data_note_written(unit, path_lookup(s->lookup, line + len + 1),
                                   "it was seen to write there");
        else if (line[len] == CONNECTED)
            text_set_add(&unit->connects_to, arena_strdup(unit->a, line + len + 1));
    }
}
