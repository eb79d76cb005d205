/* Reports where the resources of this node keep their data, and checks that this node has the
 * mounts of any resource's data: groupmgr/state/resources/data_places.h. */
#include <stdio.h>
#include <stdlib.h>

#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "base/mount_options.h"
#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/placement/groups_together.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/sets.h"
#include "node/services/executor/executor_private.h"
#include "node/services/executor/mounts.h"
#include "resources/driver/service_use.h"
#include "resources/inspect/places.h"
#include "resources/schema/types.h"

constexpr unsigned NOTES_MAX = 32;
static_assert(NOTES_MAX + 3 <= REPORTS_PER_COMMAND_MAX, "they share a command with an outcome");
/* The kind of a note which says that its path on the own disk has no data any more. */
constexpr enum data_kind NOTE_GONE = DATA_KIND_COUNT;

/* What this node has found out about a resource. Unlike a struct local, it outlasts the monitor. */
struct observed {
    uint64_t id;
    bool has_defect;
    struct data_place *notes; /* The places of the present or last run on this node. */
    unsigned note_count;
    UT_hash_handle hh;
};

static struct observed *find_observed(const struct executor *x, uint64_t id)
{
    struct observed *o;

    HASH_FIND(hh, x->observed, &id, sizeof id, o);
    return o;
}

static struct observed *find_or_add_observed(struct executor *x, uint64_t id)
{
    struct observed *o = find_observed(x, id);

    if (o != nullptr)
        return o;
    o = xcalloc(1, sizeof *o);
    o->id = id;
    HASH_ADD(hh, x->observed, id, sizeof o->id, o);
    return o;
}

static void remove_observed(struct executor *x, struct observed *o)
{
    HASH_DEL(x->observed, o);
    free(o->notes);
    free(o);
}

void executor_free_observed(struct executor *x)
{
    while (x->observed != nullptr)
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
        remove_observed(x, x->observed);
}

static bool level_has_data_places(const struct executor *x)
{
    return cluster_level(executor_state(x)) >= DATA_PLACES_LEVEL;
}

/* ----------------------------------------------------------------- mounts */

/* Get the part of a mount's source that is the same on all nodes: an export or a share, without
 * its server, which has many names. Null for a device, whose name differs even between boots. */
static const char *exported_name(const char *source)
{
    if (text_starts_with(source, "//"))
        return strchr(source + 2, '/');
    return strchr(source, ':') != nullptr && source[0] != '/' ? strrchr(source, ':') + 1 : nullptr;
}

static bool is_same_export(const char *a, const char *b)
{
    a += strspn(a, "/");
    b += strspn(b, "/");
    while (*a != '\0' && ascii_lower(*a) == ascii_lower(*b))
        a++, b++;
    return a[strspn(a, "/")] == '\0' && b[strspn(b, "/")] == '\0';
}

static bool has_mount_of(const struct executor *x, const struct data_place *p)
{
    const struct mount m = mounts_find(x->mounts, p->mount_point);
    const char *wanted = exported_name(p->source), *found = exported_name(m.source);

    if (strcmp(p->mount_point, "/") == 0 || m.storage == STORAGE_AUTOMOUNT)
        return true;
    if (strcmp(m.point, p->mount_point) != 0)
        return false;
    if (p->kind == DATA_ON_GROUP_MOUNT) /* The group's definition says what is mounted. */
        return true;
    return wanted != nullptr && found != nullptr ? is_same_export(wanted, found)
                                                 : strcmp(m.type, p->type) == 0;
}

static const struct data_place *find_unmounted_place(const struct executor *x,
                                                     const struct resource *r, bool has_started)
{
    for (const struct data_place *p = nullptr; (p = resource_next_data_place(r, p)) != nullptr;)
        if ((has_started || p->kind != DATA_ON_GROUP_MOUNT) && !has_mount_of(x, p))
            return p;
    return nullptr;
}

char *executor_explain_missing_storage(const struct executor *x, const struct resource *r,
                                       bool has_started)
{
    if (has_started && resource_record(r)->data != nullptr)
        mounts_refresh(x->mounts);
    const struct data_place *p = find_unmounted_place(x, r, has_started);

    if (p == nullptr)
        return nullptr;
    return xasprintf("%s: its data is on %s (%s), which is not mounted at %s on this node. "
                     "Mount it, or accept a start without that data with MayDiffer+=%s",
                     has_started ? "stopped again" : "not started", p->source, p->type,
                     p->mount_point, shell_path(p->path).text);
}

/* ------------------------------------------------------------------ notes */

/* A daemon that has begun since the start knows the mount only from the reason of the guard. */
static bool start_has_mounted(const struct executor *x, const struct resource *r,
                              const struct mount *m)
{
    const struct local *l = executor_local(x, r->id);

    if (l == nullptr)
        return false;
    if (l->check.operation == 0)
        return l->guard_why != nullptr && text_starts_with(l->guard_why, SERVICE_HAS_MOUNTED) &&
               strcmp(l->guard_why + strlen(SERVICE_HAS_MOUNTED), m->source) == 0;
    return l->check.operation <= m->seen_index &&
           (r->state == RESOURCE_ONLINE ? m->seen_index < r->why.index : local_runs(l));
}

/* Return whether the mount has appeared during the start of a resource of `g` or of a same-node
 * provider. Such a mount moves with the group, whatever type has made it. */
static bool is_made_by_group(const struct executor *x, const struct group *g, const struct mount *m)
{
    const struct groups_together all = find_groups_together(g);

    for (unsigned i = 0; i < all.count; i++)
        for (unsigned k = 0; k < all.items[i]->resource_count; k++)
            if (start_has_mounted(x, all.items[i]->resources[k], m))
                return true;
    return false;
}

/* A group's mount may outlast its run, or be missing. Neither says anything new about the data. */
static bool is_below_known_group_mount(const struct resource *r, const char *path,
                                       const struct mount *m)
{
    for (const struct data_place *p = nullptr; (p = resource_next_data_place(r, p)) != nullptr;)
        if (p->kind == DATA_ON_GROUP_MOUNT && path_is_within(path, p->mount_point))
            return !path_is_within(m->point, p->mount_point) || m->storage == STORAGE_SHARED ||
                   strcmp(m->source, p->source) == 0;
    return false;
}

/* A path that the state cannot hold stands as its deepest parent that it can hold. */
static struct data_place make_place(enum data_kind kind, const char *path, const struct mount *m)
{
    struct data_place p = {.kind = kind};

    snprintf(p.path, sizeof p.path, "%s", path);
    for (bool is_cut = strlen(path) >= sizeof p.path; is_cut || !name_is_valid(p.path);
         is_cut = false)
        p.path[strrchr(p.path, '/') > p.path ? strrchr(p.path, '/') - p.path : 1] = '\0';
    snprintf(p.mount_point, sizeof p.mount_point, "%s", name_is_valid(m->point) ? m->point : "/");
    snprintf(p.type, sizeof p.type, "%s", name_is_valid(m->type) ? m->type : "none");
    snprintf(p.source, sizeof p.source, "%s", name_is_valid(m->source) ? m->source : "none");
    return p;
}

static bool note_is_news(const struct resource *r, const struct data_place *note)
{
    if (note->kind != NOTE_GONE)
        return data_place_is_news(r, note);
    for (const struct data_place *p = nullptr; (p = resource_next_data_place(r, p)) != nullptr;)
        if (p->kind == DATA_ON_OWN_DISK && strcmp(p->path, note->path) == 0)
            return resource_has_data_on_owner(r);
    return false;
}

static bool note_replaces(const struct data_place *next, const struct data_place *former)
{
    bool is_own = next->kind == DATA_ON_OWN_DISK || next->kind == NOTE_GONE;
    bool was_own = former->kind == DATA_ON_OWN_DISK || former->kind == NOTE_GONE;

    return strcmp(next->path, former->path) == 0 && (is_own ? was_own : next->kind == former->kind);
}

/* Keep a note that is no news, too, while there is room: MayDiffer may change. */
static void add_note(struct executor *x, const struct resource *r, const struct data_place *note)
{
    struct observed *o = find_or_add_observed(x, r->id);

    for (unsigned i = o->note_count; i-- > 0;)
        if (note_replaces(note, &o->notes[i]) ||
            (o->note_count == NOTES_MAX && !note_is_news(r, &o->notes[i])))
            o->notes[i] = o->notes[--o->note_count];
    if (o->note_count == NOTES_MAX)
        return;
    o->notes = xrealloc(o->notes, (o->note_count + 1) * sizeof *o->notes);
    o->notes[o->note_count++] = *note;
}

static void note_path(struct executor *x, const struct resource *r, const char *path, bool is_named)
{
    const struct mount m = mounts_find(x->mounts, path);
    enum data_kind kind = m.storage == STORAGE_SHARED ? DATA_ON_MOUNT : DATA_ON_OWN_DISK;

    if (path[0] != '/' || m.storage == STORAGE_MEMORY || m.storage == STORAGE_AUTOMOUNT ||
        is_below_known_group_mount(r, path, &m))
        return;
    if (is_made_by_group(x, r->group, &m))
        kind = DATA_ON_GROUP_MOUNT;
    if (is_named && kind != DATA_ON_MOUNT)
        return;
    const struct data_place place = make_place(is_named ? DATA_NAMED_ON_MOUNT : kind, path, &m);

    add_note(x, r, &place);
}

bool executor_group_has_mounted(struct executor *x, uint64_t resource, const char *point)
{
    const struct resource *r = cluster_resource(executor_state(x), resource);

    if (strcmp(mounts_find(x->mounts, point).point, point) != 0)
        mounts_refresh(x->mounts);
    const struct mount m = mounts_find(x->mounts, point);

    return r != nullptr && is_made_by_group(x, r->group, &m);
}

void executor_note_data(struct executor *x, uint64_t resource, const char *directory)
{
    const struct resource *r = cluster_resource(executor_state(x), resource);

    if (r == nullptr || r->group->owner != x->self)
        return;
    mounts_refresh(x->mounts);
    note_path(x, r, directory, false);
    executor_queue_pass(x, resource);
    executor_schedule_pending_work(x);
}

static void note_gone_path(struct executor *x, const struct resource *r, const char *path)
{
    struct data_place note = {.kind = NOTE_GONE};

    snprintf(note.path, sizeof note.path, "%s", path);
    add_note(x, r, &note);
}

/* A path also seems to be gone while its partition is not mounted. */
void executor_forget_data(struct executor *x, uint64_t resource, const char *path)
{
    const struct resource *r = cluster_resource(executor_state(x), resource);

    if (r == nullptr || r->group->owner != x->self || find_unmounted_place(x, r, false) != nullptr)
        return;
    note_gone_path(x, r, path);
    executor_queue_pass(x, resource);
    executor_schedule_pending_work(x);
}

/* Note a guest's StatePath and a container's host volumes, which matter even without a write. */
static void note_named_paths(struct executor *x, const struct resource *r)
{
    const struct type *t = type_find(r->type);
    const char *name = t != nullptr && t->is_container ? "Volumes" : "StatePath";
    char path[NAME_BYTES_MAX + 1];

    for (auto p = r->properties; t != nullptr && p < r->properties + r->property_count; p++)
        for (size_t at = 0; name_equal(p->name, name) && at < p->text_len;
             at += strlen(p->text + at) + 1)
            if (sscanf(p->text + at, "%255[^:]", path) == 1)
                note_path(x, r, path, true);
}

/* The source of a bind mount counts as data, because nothing watches the writes through it. */
static void note_source_of_bind(struct executor *x, const struct resource *r)
{
    const char *options = resource_text_property(r, "Options");
    const char *source = resource_text_property(r, "Device");

    if (resource_mount_point(r) != nullptr && list_has(options, "bind"))
        note_path(x, r, source,
                  list_has(options, "ro") || place_is_never_data(source) ||
                      path_is_within(source, "/etc"));
}

/* The operator may have moved data from the own disk to storage that is mounted in its place. */
static void note_replaced_places(struct executor *x, const struct resource *r)
{
    for (const struct data_place *p = nullptr; (p = resource_next_data_place(r, p)) != nullptr;) {
        const struct mount m = mounts_find(x->mounts, p->path);
        bool is_replaced = m.storage == STORAGE_SHARED || is_made_by_group(x, r->group, &m);

        if (p->kind == DATA_ON_OWN_DISK && is_replaced && m.seen_index < r->why.index) {
            note_gone_path(x, r, p->path);
            note_path(x, r, p->path, false);
        }
    }
}

void executor_enqueue_data_places(struct executor *x, struct local *l, unsigned more)
{
    const struct resource *r = cluster_resource(executor_state(x), l->id);
    const struct observed *o = find_observed(x, l->id);
    bool may_report = r != nullptr && r->group->owner == x->self && level_has_data_places(x);
    unsigned count = may_report && o != nullptr ? o->note_count : 0;

    if (x->queued + count + more > REPORTS_PER_COMMAND_MAX)
        executor_send_reports(x);
    for (unsigned i = 0; i < count; i++) {
        const struct data_place *note = &o->notes[i];

        if (!note_is_news(r, note))
            continue;
        char *text = data_place_format(note);

        local_enqueue_report(x, l,
                             note->kind == NOTE_GONE
                                 ? (struct report){l->id, 0, REPORT_DATA_GONE, 0, note->path}
                                 : (struct report){l->id, 0, REPORT_DATA_PLACE, note->kind, text});
        free(text);
    }
}

void executor_forget_notes(struct executor *x, uint64_t resource)
{
    struct observed *o = find_observed(x, resource);

    if (o != nullptr)
        o->note_count = 0;
}

static bool has_news(const struct executor *x, const struct resource *r, bool only_on_own_disk)
{
    const struct observed *o = find_observed(x, r->id);

    for (unsigned i = 0; o != nullptr && i < o->note_count; i++)
        if ((!only_on_own_disk || o->notes[i].kind == DATA_ON_OWN_DISK) &&
            note_is_news(r, &o->notes[i]))
            return true;
    return false;
}

bool executor_would_pin_at_next_level(const struct executor *x, const struct resource *r)
{
    return !level_has_data_places(x) && has_news(x, r, true);
}

/* ---------------------------------------------------------------- reports */

void executor_set_defect(struct executor *x, uint64_t resource, bool has_defect)
{
    const struct observed *o = find_observed(x, resource);

    if (has_defect == (o != nullptr && o->has_defect))
        return;
    find_or_add_observed(x, resource)->has_defect = has_defect;
    executor_queue_pass(x, resource);
    executor_schedule_pending_work(x);
}

void executor_queue_observed_resources(struct executor *x)
{
    const struct cluster *c = executor_state(x);

    for (const struct group *g = nullptr; (g = cluster_next_group(c, g)) != nullptr;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            const struct resource_record *r = resource_record(g->resources[i]);

            if (r->data != nullptr || r->unfit_count > 0 ||
                find_observed(x, r->resource.id) != nullptr)
                executor_queue_pass(x, r->resource.id);
        }
    }
}

void executor_on_mounts_changed(void *executor)
{
    executor_queue_observed_resources(executor);
    executor_schedule_pending_work(executor);
}

/* Every report takes the new data places along, so a report of the fitness serves for both. */
static void report_fitness_and_places(struct executor *x, const struct resource *r, bool has_defect)
{
    const struct node *self = cluster_node(executor_state(x), x->self);
    enum fitness fitness = has_defect ? FITNESS_DEFECT : FITNESS_FIT;

    if (self == nullptr || self->witness || self->state == NODE_DOWN ||
        self->incarnation != x->incarnation || group_is_set(r->group))
        return;
    if (find_unmounted_place(x, r, false) != nullptr)
        fitness = FITNESS_LACKS_STORAGE;
    if (fitness != resource_fitness_on(r, self) || has_news(x, r, false))
        local_report(x, local_find_or_add(x, r->id), REPORT_FITNESS, fitness, nullptr, 0);
}

void executor_reconcile_data(struct executor *x, uint64_t id, const struct resource *r)
{
    bool is_mine = r != nullptr && r->group->owner == x->self;

    if (is_mine && r->state == RESOURCE_ONLINE) {
        note_named_paths(x, r);
        note_source_of_bind(x, r);
        note_replaced_places(x, r);
    }
    struct observed *o = find_observed(x, id);

    if (!is_mine)
        executor_forget_notes(x, id);
    if (r != nullptr && resource_record(r)->data != nullptr)
        local_find_or_add(x, id); /* The changes of another node's resource now get a pass, too. */
    if (r != nullptr && level_has_data_places(x))
        report_fitness_and_places(x, r, o != nullptr && o->has_defect);
    if (o != nullptr && (r == nullptr || (o->note_count == 0 && !o->has_defect)))
        remove_observed(x, o);
}
