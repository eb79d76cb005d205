/* Follows the writes of the services for their whole runs, and reports their data places.
 *
 * Invariant: `ended` is printed for a service only after the places of all its writes that the
 * kernel has reported. */
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/driver/service_use.h"
#include "resources/inspect/places.h"
#include "resources/inspect/recorder/private.h"

/* Without a readiness check, a service is Online at once. It then counts as starting for this long,
 * unless it has a socket and so may have clients. */
constexpr uint64_t UNCHECKED_START_MS = 1000;
/* A new recorder process is too late to see when a socket was opened, and assumes this time. */
constexpr uint64_t SHORTEST_START_MS = 150;
constexpr uint64_t VISIT_MS_MAX = 60000;
/* How far back files are searched after events were lost, and after the recorder did not run. */
constexpr uint64_t LOSS_MS = 10000;
constexpr uint64_t OUTAGE_MS = 120000;
constexpr unsigned TEXT_BYTES_MAX = 32 << 10;

/* The daemon reads lines, so a directory with a line break is named by its parent. */
static void print_place(const char *path, bool has_data, void *data)
{
    size_t len = strcspn(path, "\n");

    if (path[len] != '\0')
        len = (size_t)((const char *)memrchr(path, '/', len) - path);
    printf("%s %" PRIu64 " %.*s\n", has_data ? "data" : "gone", *(uint64_t *)data, (int)len, path);
}

void writes_begin(struct recording *r, struct service *s, const struct value *message)
{
    s->written = (struct written_data){
        .mounts = &r->mounts, .events = &r->events, .on_place = print_place, .data = &s->id};
    VALUE_EACH (path, value_get_array(message, "places"))
        written_data_inherit(&s->written, path->str);
    s->written.is_guest = s->kind == SERVICE_GUEST;
    s->written.accepted = value_copy(&s->arena, value_get_array(message, "accepted"));
    s->has_outage = !value_is_true(message, "is_watched");
}

static uint64_t age_ms(const struct service *s)
{
    uint64_t wall_ms = clock_wall_ms();

    return wall_ms - MIN(wall_ms, s->notes.started_ms);
}

static uint64_t time_before_ms(uint64_t ms)
{
    return MAX(clock_slewed_ms(), ms + 1) - ms;
}

/* ------------------------------------------------- containers of `docker run` */

static void append_words(struct bytes *text, const char *path)
{
    char *words = (char *)bytes_reserve(text, TEXT_BYTES_MAX);

    for (ssize_t len = file_read_prefix(path, words, TEXT_BYTES_MAX); len > 0; len--, text->len++)
        if (words[len - 1] == '\0')
            words[len - 1] = ' ';
}

/* Return whether `text` mounts the directory, as in `-v /srv/db:/data`, `source=/srv/db,`, or
 * `./db:/data`. A named volume lies in NAME/_data, and Compose puts PROJECT_ before NAME. */
static bool text_mounts(const char *text, const char *path, struct arena *a)
{
    bool is_named = strcmp(path_name(path), "_data") == 0;
    const char *name = is_named ? path_name(path_parent(path, a)) : path;
    const char *own = is_named && strchr(name, '_') != nullptr ? strchr(name, '_') + 1 : name;

    return strstr(text, arena_printf(a, "%s:/", own)) != nullptr ||
           strstr(text, arena_printf(a, "=%s,", name)) != nullptr ||
           strstr(text, arena_printf(a, "./%s:/", path_name(path))) != nullptr;
}

static bool runs_engine_client(const struct service *s)
{
    for (const struct noted_path *p = s->notes.paths; p != nullptr; p = p->hh.next)
        if ((p->use & RECORD_RUN) != 0 && name_is_in_list(path_name(p->path), ENGINE_CLIENTS))
            return true;
    return false;
}

static bool container_is_mounted_by(struct recording *r, char *cgroup, const char *text,
                                    struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes pids = BYTES_INIT;
    [[gnu::cleanup(written_data_release)]] struct written_data probe = {.mounts = &r->mounts,
                                                                        .events = &r->events};

    for (const struct service *s = r->by_id; s != nullptr; s = s->by_id.next)
        if (units_contain(&s->units, cgroup) || units_contain(&s->containers, cgroup))
            return false;
    units_list_processes(&(struct units){{cgroup}, 1}, r->cgroups_top, &pids);
    written_data_visit(&probe, &pids, false);
    for (const struct service_volume *v = probe.volumes; v != nullptr; v = v->next)
        if (text_mounts(text, v->path, a))
            return true;
    return false;
}

/* An engine runs a container outside its client's cgroup, and does not say for which client. So a
 * container is the service's if its commands or definitions name one of the container's volumes. */
static void adopt_containers(struct recording *r, struct service *s, const struct bytes *pids)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    glob_t found;

    if (r->cgroups_top == nullptr || !runs_engine_client(s) ||
        glob(arena_printf(&a, "%s/{*/docker-*.scope,docker/*/.,*/libpod-*.scope}", r->cgroups_top),
             GLOB_BRACE, nullptr, &found) != 0)
        return;
    for (size_t i = 0; i < pids_count(pids); i++)
        append_words(&text, arena_printf(&a, "/proc/%d/cmdline", pids_get(pids, i)));
    for (const struct noted_path *p = s->notes.paths; p != nullptr; p = p->hh.next)
        if (((p->use & RECORD_DEFINES) != 0 ||
             name_is_in_list(path_suffix(p->path), "sh yaml yml")) &&
            path_is_on_local_mounts(&r->mounts, p->path))
            append_words(&text, p->path);
    bytes_append(&text, "", 1);
    for (char **path = found.gl_pathv; *path != nullptr; path++) {
        char *cgroup = *path + strlen(r->cgroups_top);

        if (strcmp(path_name(cgroup), ".") == 0)
            *strrchr(cgroup, '/') = '\0';
        if (container_is_mounted_by(r, cgroup, (char *)text.data, &a)) {
            units_add_cgroup(&s->containers, cgroup);
            s->missed_since_ms = s->written.ready_ms;
        }
    }
    globfree(&found);
}

/* -------------------------------------------------------------------- visits */

static void list_writers(struct recording *r, struct service *s, struct bytes *pids)
{
    windows_list_processes(r, s, pids);
    units_list_held_processes(r->dir, s->id, pids);
    adopt_containers(r, s, pids);
    units_list_processes(&s->containers, r->cgroups_top, pids);
}

static void ignore_path(const char *, unsigned, void *) {}

/* Move the end of the start up to now, if the service cannot have had a client yet. */
static bool is_still_starting(struct service *s, const struct bytes *pids)
{
    uint64_t now_ms = clock_slewed_ms(), limit_ms = s->online_ms + UNCHECKED_START_MS;

    if (s->has_outage || s->kind == SERVICE_GUEST || s->written.ready_ms >= limit_ms)
        s->is_ready = true;
    for (size_t i = 0; !s->is_ready && i < pids_count(pids); i++) {
        struct open_files_visit visit = {.on_path = ignore_path};

        open_files_visit(pids_get(pids, i), &visit);
        s->is_ready = visit.has_own_socket;
        bytes_release(&visit.sockets);
    }
    if (s->is_ready || pids->len == 0)
        return false;
    s->written.ready_ms = MAX(s->written.ready_ms, MIN(now_ms, limit_ms));
    return now_ms < limit_ms;
}

/* Writes may have been missed. Search wherever the service is known to have worked. */
static void search_for_missed_writes(struct service *s)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};

    for (const struct noted_path *p = s->notes.paths; p != nullptr; p = p->hh.next) {
        bool is_directory = (p->use & (RECORD_WORKS_IN | RECORD_LIST)) != 0;
        const char *top =
            place_top_directory(is_directory ? p->path : path_parent(p->path, &a), &a);

        if (((p->use & (RECORD_WRITE | RECORD_WORKS_IN)) != 0 || place_is_state(p->path)) &&
            !place_is_standard_directory(top))
            written_data_search(&s->written, top, s->missed_since_ms);
    }
    written_data_search(&s->written, nullptr, s->missed_since_ms);
    s->missed_since_ms = 0;
}

/* Get the time from which an earlier recorder may not have seen the service's writes. The first
 * seconds of the run are left out, since nothing says when it became ready. */
static uint64_t outage_start_ms(const struct service *s)
{
    uint64_t settled_ms = time_before_ms(age_ms(s)) + LOSS_MS;

    /* A container has no record, so its age is not known. */
    return MAX(time_before_ms(OUTAGE_MS),
               s->kind == SERVICE_CONTAINER ? 0 : MIN(settled_ms, s->online_ms));
}

static void visit_writers(struct recording *r, struct service *s)
{
    [[gnu::cleanup(bytes_release)]] struct bytes pids = BYTES_INIT;
    uint64_t now_ms = clock_slewed_ms();

    list_writers(r, s, &pids);
    /* A process that writes and exits, as at a stop, cannot be identified afterwards. */
    for (size_t i = 0; i < pids_count(&pids); i++) {
        struct lineage_process *p = lineage_find(&r->lineage, pids_get(&pids, i));

        if (p != nullptr)
            lineage_find_cgroup(&r->lineage, p);
    }
    written_data_visit(&s->written, &pids, !is_still_starting(s, &pids));
    if (s->has_outage && s->gap_unless_stored == nullptr) {
        s->written.ready_ms = s->missed_since_ms = outage_start_ms(s);
        s->has_outage = false;
    }
    if (s->missed_since_ms != 0)
        search_for_missed_writes(s);
    s->writers_visit_ms =
        now_ms + MIN(MAX(now_ms - s->online_ms, UNCHECKED_START_MS), VISIT_MS_MAX);
}

void writes_on_online(struct recording *r, struct service *s)
{
    uint64_t unseen_ms = MIN(clock_slewed_ms(), time_before_ms(age_ms(s)) + SHORTEST_START_MS);

    s->written.ready_ms = MAX(s->online_ms, unseen_ms);
    if (!s->has_outage)
        visit_writers(r, s);
}

uint64_t writes_advance(struct recording *r, struct service *s, bool may_visit)
{
    if (s->online_ms == 0)
        return UINT64_MAX;
    if (may_visit && s->writers_visit_ms <= clock_slewed_ms())
        visit_writers(r, s);
    uint64_t judge_ms = written_data_judge(&s->written, false);

    return MIN(judge_ms, s->writers_visit_ms);
}

void writes_end(struct service *s)
{
    if (s->missed_since_ms != 0)
        search_for_missed_writes(s);
    written_data_visit(&s->written, &(struct bytes){}, false);
    written_data_judge(&s->written, true);
}

/* -------------------------------------------------------------------- events */

static struct service *find_writer(struct recording *r, struct lineage_process *p)
{
    struct service *s;

    if (p->descent.guardian != 0) {
        HASH_FIND(by_guardian, r->by_guardian, &p->descent.guardian, sizeof(pid_t), s);
        return s != nullptr && descent_is_of_service(&p->descent, s) ? s : nullptr;
    }
    const char *cgroup = lineage_find_cgroup(&r->lineage, p);

    for (s = r->by_id; s != nullptr; s = s->by_id.next)
        if (units_contain(&s->units, cgroup) || units_contain(&s->containers, cgroup))
            return s->kind != SERVICE_GUEST ? s : nullptr;
    return nullptr;
}

void writes_note_loss(struct recording *r)
{
    uint64_t now_ms = clock_slewed_ms();

    for (struct service *s = r->by_id; s != nullptr; s = s->by_id.next) {
        if (s->missed_since_ms == 0)
            s->missed_since_ms = time_before_ms(LOSS_MS);
        s->writers_visit_ms = MIN(s->writers_visit_ms, now_ms + UNCHECKED_START_MS);
    }
}

void writes_attribute(struct recording *r)
{
    bool has_loss = r->events.has_overflowed;
    const struct service *visited = nullptr;

    /* The driver of a timer records its job's cgroup only when the job is due. */
    for (struct service *s = r->by_id; r->events.count > 0 && s != nullptr; s = s->by_id.next)
        if (s->kind == SERVICE_TIMER && s->units.count == 0)
            units_add_from_driver(&s->units, r->cgroups_top, r->dir, s->id);
    for (struct file_event *e = r->events.batch; e < r->events.batch + r->events.count; e++) {
        struct lineage_process *p = lineage_find(&r->lineage, e->pid);
        struct service *s = p != nullptr ? find_writer(r, p) : nullptr;

        has_loss |= p == nullptr && r->lineage.is_incomplete;
        if (file_events_find_path(&r->events, e) == nullptr)
            continue;
        struct mute mute = mutes_count(&r->mutes, e);

        if (s == nullptr || path_is_within(e->path, r->dir))
            continue;
        if (s->online_ms != 0 && !s->is_ready && s != visited) {
            visit_writers(r, s);
            visited = s;
        }
        written_data_note(&s->written, e->path, mute);
    }
    file_events_forget_directories(&r->events);
    if (has_loss)
        writes_note_loss(r);
}
