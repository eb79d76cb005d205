#include "node/checks/files/recorder.h"

#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/groupmgr.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/sets.h"
#include "net/message.h"
#include "node/checks/files/recorder_link.h"
#include "node/checks/standby_check.h"
#include "node/services/executor/executor.h"
#include "resources/driver/service_use.h"
#include "resources/inspect/recorder/protocol.h"
#include "resources/schema/types.h"

#define GAP_STARTED_EARLIER "it was started before Holdfast could watch"
#define GAP_ADOPTED "it was already running when Holdfast took it over"
#define GAP_INTERRUPTED "the recorder was interrupted while it started"

/* A resource that runs here: a service, or a file system that must not be watched. */
struct recorded {
    uint64_t id, start, run, online_ms; /* As in resources/inspect/recorder/protocol.h. */
    uint64_t started_ms;
    enum service_kind kind;
    long guardian;
    bool is_watched, is_online;
    const char *gap;
    struct bytes defines, places, accepted; /* Paths, each with its NUL. */
    bool has_noted_server;
    char *mount_point;
    uint64_t version;
    bool is_lost; /* The record could not be stored. */
    UT_hash_handle hh;
};

struct recorder {
    struct executor *executor;
    struct recorder_link *link;
    struct recorded *resources;
    unsigned service_count;
    uint64_t last_version;
};

/* --------------------------------------------------------------------- types */

static bool is_timer(const struct resource *r)
{
    const char *suffix = strrchr(resource_text_property(r, "ServiceName"), '.');

    return suffix != NULL && strcmp(suffix, ".timer") == 0;
}

static enum service_kind kind_of_type(const struct resource *r)
{
    const struct type *t = type_find(r->type);

    if (t == NULL)
        return SERVICE_UNOBSERVED;
    if (strcmp(t->name, "Generic Application") == 0)
        return SERVICE_PROCESS;
    if (strcmp(t->name, "Generic Script") == 0 || strcmp(t->name, "OCF Agent") == 0)
        return SERVICE_SCRIPT;
    if (t->is_container)
        return SERVICE_CONTAINER;
    if (strcmp(t->name, "Virtual Machine") == 0)
        return SERVICE_GUEST;
    return strcmp(t->name, "Generic Service") == 0 ? SERVICE_UNIT : SERVICE_UNOBSERVED;
}

static enum service_kind kind_of(const struct resource *r)
{
    enum service_kind kind = kind_of_type(r);

    for (const struct property *p = r->properties; p < r->properties + r->property_count; p++)
        if (kind == SERVICE_CONTAINER && name_equal(p->name, "ScratchVolumes") && p->dword != 0)
            return SERVICE_UNOBSERVED;
    return kind == SERVICE_UNIT && is_timer(r) ? SERVICE_TIMER : kind;
}

bool recorder_observes_type(const struct resource *r)
{
    return service_kind_has_record(kind_of_type(r));
}

static void copy_environment_files(const struct resource *r, struct bytes *ret)
{
    for (const struct property *p = r->properties; p < r->properties + r->property_count; p++) {
        if (p->type == PROPERTY_DWORD || !name_equal(p->name, "EnvironmentFiles"))
            continue;
        for (const char *path = p->text; path < p->text + p->text_len; path += strlen(path) + 1) {
            path += path[0] == '-';
            bytes_append(ret, path, strlen(path) + 1);
        }
    }
}

static void copy_paths(const struct strings *paths, struct bytes *ret)
{
    for (size_t at = 0; at < paths->len; at += strlen(paths->text + at) + 1)
        bytes_append(ret, paths->text + at, strlen(paths->text + at) + 1);
}

/* --------------------------------------------------------------------- table */

static struct recorded *find(const struct recorder *recorder, uint64_t id)
{
    struct recorded *e;

    HASH_FIND(hh, recorder->resources, &id, sizeof id, e);
    return e;
}

static void write_paths(struct sink *s, const char *key, const struct bytes *paths)
{
    sink_kv_array_begin(s, key);
    for (size_t at = 0; at < paths->len; at += strlen((char *)paths->data + at) + 1)
        sink_str(s, (char *)paths->data + at);
    sink_end(s);
}

static void send_state(struct recorder *recorder, const struct recorded *e)
{
    struct message m;

    if (e->kind == SERVICE_UNOBSERVED)
        return;
    struct sink *s = message_begin_map(&m);

    sink_kv_uint(s, "id", e->id);
    sink_kv_uint(s, "start", e->start);
    sink_kv_uint(s, "run", e->run);
    sink_kv_uint(s, "kind", e->kind);
    sink_kv_uint(s, "serial", recorder_link_serial(recorder->link));
    sink_kv_uint(s, "guardian", (uint64_t)e->guardian);
    sink_kv_uint(s, "online_ms", e->online_ms);
    sink_kv_uint(s, "started_ms", e->started_ms);
    sink_kv_str(s, "gap", e->gap);
    sink_kv_bool(s, "is_watched", e->is_watched);
    write_paths(s, "defines", &e->defines);
    write_paths(s, "places", &e->places);
    write_paths(s, "accepted", &e->accepted);
    recorder_link_send(recorder->link, &m);
}

static void forget(struct recorder *recorder, struct recorded *e)
{
    struct message m;

    if (e->kind != SERVICE_UNOBSERVED) {
        sink_kv_uint(message_begin_map(&m), "id", e->id);
        recorder_link_send(recorder->link, &m);
        if (e->online_ms != 0 && recorder_link_await_end(recorder->link, e->id))
            executor_hold_outcome(recorder->executor, e->id, true);
        recorder_link_set_needed(recorder->link, --recorder->service_count > 0);
    }
    HASH_DEL(recorder->resources, e);
    bytes_release(&e->defines);
    bytes_release(&e->places);
    bytes_release(&e->accepted);
    free(e->mount_point);
    free(e);
}

/* Returns NULL if `r` is of no interest. */
static struct recorded *add(struct recorder *recorder, const struct resource *r, uint64_t run)
{
    const char *mount_point = resource_mount_point(r);
    enum service_kind kind = kind_of(r);

    if (kind == SERVICE_UNOBSERVED && mount_point == NULL)
        return NULL;
    struct recorded *e = xmalloc(sizeof *e);

    *e = (struct recorded){.id = r->id,
                           .start = run,
                           .run = run,
                           .kind = kind,
                           .gap = GAP_STARTED_EARLIER,
                           .mount_point = xstrdup(mount_point)};
    for (size_t len = mount_point != NULL ? strlen(mount_point) : 0;
         len > 1 && mount_point[len - 1] == '/';)
        e->mount_point[--len] = '\0';
    if (kind == SERVICE_PROCESS)
        copy_environment_files(r, &e->defines);
    for (const struct data_place *p = nullptr; (p = resource_next_stored_place(r, p)) != nullptr;)
        if (p->kind == DATA_ON_OWN_DISK)
            bytes_append(&e->places, p->path, strlen(p->path) + 1);
    copy_paths(&resource_definition(r)->may_differ, &e->accepted);
    if (kind != SERVICE_UNOBSERVED) {
        recorder->service_count++;
        recorder_link_set_needed(recorder->link, true);
    }
    e->started_ms = clock_wall_ms();
    HASH_ADD(hh, recorder->resources, id, sizeof e->id, e);
    return e;
}

/* ------------------------------------------------------------ from the executor */

static void on_start(const struct resource *r, void *data)
{
    struct recorder *recorder = data;
    struct recorded *e = find(recorder, r->id);

    if (e != NULL && e->is_online && r->continues) /* A copy that has run on without a lease. */
        return;
    if (e != NULL)
        forget(recorder, e);
    if ((e = add(recorder, r, r->operation)) == NULL || e->kind == SERVICE_UNOBSERVED)
        return;
    if (resource_is_being_probed(r)) {
        e->gap = GAP_ADOPTED;
    } else {
        e->is_watched = recorder_link_watch(recorder->link, e->kind);
        e->gap = e->is_watched ? "" : GAP_INTERRUPTED;
    }
    send_state(recorder, e);
}

/* Writes to a file server cause no events, but the service's driver has seen which one it names. */
static void note_named_server(struct recorder *recorder, struct recorded *e, const char *guard_why)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const char *point = e->has_noted_server ? nullptr : service_use_mount_of_reason(guard_why, &a);

    if (point == nullptr)
        return;
    e->has_noted_server = true;
    executor_note_data(recorder->executor, e->id, point);
}

static void on_report(const struct resource *r, const struct monitor_resource *m, void *data)
{
    struct recorder *recorder = data;
    struct recorded *e = find(recorder, m->id);
    bool is_online = m->state == MONITOR_ONLINE;

    if (e != NULL && m->operation < e->start &&
        m->operation != 0) /* A late report of an earlier run. */
        return;
    if (m->state == MONITOR_OFFLINE || m->state == MONITOR_FAILED) {
        if (e != NULL && (m->operation != 0 || e->online_ms != 0))
            forget(recorder, e);
        return;
    }
    if (e == NULL && (r == NULL || (e = add(recorder, r, m->operation)) == NULL))
        return;
    bool has_news = m->guardian != e->guardian && m->guardian != 0;

    e->is_online = is_online;
    if (is_online && r != nullptr && e->kind != SERVICE_UNOBSERVED)
        note_named_server(recorder, e, m->disk.why);
    if (has_news)
        e->guardian = m->guardian;
    if (is_online && e->online_ms == 0) {
        e->online_ms = clock_slewed_ms();
        if (text_starts_with(m->text, "taken over"))
            e->gap = GAP_ADOPTED;
        has_news = true;
    }
    if (is_online && e->run != m->operation) { /* A stop was refused, or a copy ran on. */
        e->run = m->operation;
        has_news = true;
    }
    if (has_news)
        send_state(recorder, e);
}

static void forget_all(void *data)
{
    struct recorder *recorder = data;

    while (recorder->resources != NULL) {
        assert(recorder->resources->hh.prev == NULL);
        forget(recorder, recorder->resources);
    }
}

const char *recorder_why_unobserved(const struct recorder *recorder, const struct resource *r)
{
    const struct recorded *e = find(recorder, r->id);
    const char *obstacle = recorder_link_obstacle(recorder->link);

    if (!service_kind_has_record(kind_of(r)))
        return recorder_observes_type(r) ? "a timer starts its service only later"
                                         : "resources of its type are not recorded";
    if (e != NULL && e->version != 0)
        return NULL;
    if (e != NULL && e->is_lost)
        return "its record cannot be written to the data directory";
    return obstacle;
}

uint64_t recorder_record_version(const struct recorder *recorder, uint64_t resource)
{
    const struct recorded *e = find(recorder, resource);

    return e != NULL ? e->version : 0;
}

/* -------------------------------------------------------------- from the link */

static void on_stored(uint64_t id, uint64_t start, bool is_stored, void *data)
{
    struct recorder *recorder = data;
    struct recorded *e = find(recorder, id);

    if (e == NULL || e->start != start)
        return;
    e->is_lost = !is_stored;
    if (is_stored)
        e->version = ++recorder->last_version;
}

static void on_interrupted(void *data)
{
    struct recorder *recorder = data;

    for (struct recorded *e = recorder->resources; e != NULL; e = e->hh.next) {
        if (e->is_watched)
            e->gap = GAP_INTERRUPTED;
        e->is_watched = false;
    }
}

static void on_connected(void *data)
{
    struct recorder *recorder = data;

    for (const struct recorded *e = recorder->resources; e != NULL; e = e->hh.next)
        send_state(recorder, e);
}

static void on_found(uint64_t id, const char *path, bool has_data, void *data)
{
    const struct recorder *recorder = data;

    if (has_data)
        executor_note_data(recorder->executor, id, path);
    else
        executor_forget_data(recorder->executor, id, path);
}

static void on_ended(uint64_t id, void *data)
{
    const struct recorder *recorder = data;

    executor_hold_outcome(recorder->executor, id, false);
}

static bool is_cluster_mount(const struct mount_entry *m, void *data)
{
    const struct recorder *recorder = data;

    for (const struct recorded *e = recorder->resources; e != NULL; e = e->hh.next) {
        bool may_mount = e->kind == SERVICE_SCRIPT || e->kind == SERVICE_UNIT;

        if (e->mount_point != NULL
                ? path_is_within(m->point, e->mount_point)
                : may_mount && text_starts_with(m->source, "/dev/") &&
                      executor_group_has_mounted(recorder->executor, e->id, m->point))
            return true;
    }
    return false;
}

struct recorder *recorder_open(uv_loop_t *loop, struct executor *executor, const char *program,
                               const char *data_dir)
{
    struct recorder *recorder = xcalloc(1, sizeof *recorder);

    recorder->executor = executor;
    /* Begin above the versions of an earlier daemon, which a peer may remember. */
    recorder->last_version = clock_wall_ms();
    recorder->link = recorder_link_open(&(struct recorder_link_config){
        .loop = loop,
        .program = program,
        .data_dir = data_dir,
        .connected = on_connected,
        .interrupted = on_interrupted,
        .stored = on_stored,
        .found = on_found,
        .ended = on_ended,
        .is_cluster_mount = is_cluster_mount,
        .data = recorder,
    });
    executor_set_observer(executor,
                          (struct executor_observer){on_start, on_report, forget_all, recorder});
    return recorder;
}

void recorder_close(struct recorder *recorder)
{
    recorder_link_close(recorder->link);
}

void recorder_free(struct recorder *recorder)
{
    forget_all(recorder);
    recorder_link_free(recorder->link);
    free(recorder);
}
