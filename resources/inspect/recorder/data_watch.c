#include "resources/inspect/recorder/data_watch.h"

#include <fcntl.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "resources/inspect/recorder/lineage.h"
#include "resources/inspect/recorder/units.h"
#include "resources/inspect/recorder/written_data.h"
#include "resources/os/cgroup.h"

struct watched_cgroup {
    struct data_watch *watch;
    struct units units;
    struct written_data written;
};

struct data_watch {
    data_watch_on_place *on_place;
    void *data;
    struct arena arena;
    struct mount_table mounts;
    struct record_sources sources;
    struct file_events events;
    struct lineage lineage;
    struct mutes mutes;
    unsigned count;
    struct watched_cgroup cgroups[];
};

static void pass_on_place(const char *path, bool has_data, void *data)
{
    const struct watched_cgroup *c = data;

    c->watch->on_place((unsigned)(c - c->watch->cgroups), path, has_data, c->watch->data);
}

static void visit_cgroups(struct data_watch *w)
{
    char *top = cgroup_mount_point();

    for (struct watched_cgroup *c = w->cgroups; c < w->cgroups + w->count; c++) {
        [[gnu::cleanup(bytes_release)]] struct bytes pids = BYTES_INIT;

        units_list_processes(&c->units, top, &pids);
        written_data_visit(&c->written, &pids, true);
    }
    free(top);
}

struct data_watch *data_watch_open(const char *const *cgroups, unsigned count,
                                   data_watch_on_place *on_place, void *data)
{
    struct data_watch *w = xcalloc(1, sizeof *w + count * sizeof *w->cgroups);
    struct value points = {};

    if (record_sources_open(&w->sources) != 0) {
        free(w);
        return nullptr;
    }
    w->on_place = on_place;
    w->data = data;
    w->mutes = (struct mutes){.sources = &w->sources, .mounts = &w->mounts};
    mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &w->arena, &w->mounts);
    mounts_mark_cluster_storage(&w->mounts, nullptr, &w->arena);
    record_sources_turn_on(&w->sources, SOURCE_WRITES, &w->mounts, &w->arena, &points);
    file_events_set_mounts(&w->events, &points);
    for (struct watched_cgroup *c = w->cgroups; w->count < count; c++, w->count++)
        *c = (struct watched_cgroup){
            w,
            {.cgroups = {arena_strdup(&w->arena, cgroups[w->count])}, .count = 1},
            {.mounts = &w->mounts,
             .events = &w->events,
             .on_place = pass_on_place,
             .data = c,
             .ready_ms = clock_slewed_ms()}};
    visit_cgroups(w);
    return w;
}

void data_watch_step(struct data_watch *w)
{
    file_events_read(&w->events, w->sources.groups[SOURCE_WRITES]);
    lineage_update(&w->lineage, &w->sources);
    for (struct file_event *e = w->events.batch; e < w->events.batch + w->events.count; e++) {
        struct lineage_process *p = lineage_find(&w->lineage, e->pid);
        const char *cgroup = p != nullptr ? lineage_find_cgroup(&w->lineage, p) : nullptr;

        if (file_events_find_path(&w->events, e) == nullptr)
            continue;
        struct mute mute = mutes_count(&w->mutes, e);

        for (struct watched_cgroup *c = w->cgroups; c < w->cgroups + w->count; c++)
            if (units_contain(&c->units, cgroup))
                written_data_note(&c->written, e->path, mute);
    }
    file_events_forget_directories(&w->events);
    mutes_expire(&w->mutes);
    for (unsigned i = 0; i < w->count; i++)
        written_data_judge(&w->cgroups[i].written, false);
}

void data_watch_close(struct data_watch *w)
{
    data_watch_step(w);
    visit_cgroups(w);
    for (unsigned i = 0; i < w->count; i++) {
        written_data_judge(&w->cgroups[i].written, true);
        written_data_release(&w->cgroups[i].written);
    }
    mutes_clear(&w->mutes);
    lineage_clear(&w->lineage);
    file_events_release(&w->events);
    record_sources_close(&w->sources);
    arena_release(&w->arena);
    free(w);
}
