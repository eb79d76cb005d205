#include "resources/inspect/local_data.h"

#include <dirent.h>
#include <sys/stat.h>

#include "base/text.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/inspect/places.h"

enum { DIRECTORIES_MAX = 32, ENTRIES_MAX = 400, DEPTH_MAX = 3 };

struct search {
    const struct service_view *v;
    const struct acceptance *accepted;
    const char *directories[DIRECTORIES_MAX];
    unsigned count, entries;
    const struct found_path *volume; /* The container's volume that is being searched, or NULL. */
};

/* Other nodes may have the same directory of a host or server bound into their containers. */
static bool is_local_disk(const struct found_mount *m)
{
    return !m->is_shared && !m->is_in_memory &&
           (!m->is_from_outside || place_is_standard_directory(m->entry->point));
}

/* A unit with a User writes as root only in the steps that prepare its start. */
static bool was_prepared_by_root(const struct service_view *v, const struct found_path *f)
{
    return v->mentions.names_user && f->uid == 0 && (f->mode & (S_IWGRP | S_IWOTH)) == 0 &&
           f->born_ms >= v->started_ms;
}

static bool may_hold_data(const struct search *s, const struct found_path *f)
{
    return (f->kind == PATH_FILE || f->kind == PATH_DIRECTORY) && is_local_disk(f->mount) &&
           place_may_hold_data(f->path) &&
           (f->kind == PATH_DIRECTORY || !was_prepared_by_root(s->v, f)) &&
           !path_is_within_any(f->path, s->accepted->may_differ) &&
           !path_is_within_any(f->path, s->accepted->may_be_missing);
}

const struct found_path *local_data_top_directory(const struct found_path *f)
{
    while (f->parent != NULL && place_belongs_to_one_service(f->parent->path))
        f = f->parent;
    return f;
}

/* Name /var/lib/NAME for all below it, and a file itself if it lies directly in /srv or the like.
 */
static void note_data(struct search *s, const struct found_path *file)
{
    const struct found_path *top =
        place_is_standard_directory(file->parent->path) ? file : file->parent;
    unsigned kept = 0;

    top = s->volume != NULL ? s->volume : local_data_top_directory(top);
    for (unsigned i = 0; i < s->count; i++)
        if (path_is_within(top->path, s->directories[i]))
            return;
    for (unsigned i = 0; i < s->count; i++)
        if (!path_is_within(s->directories[i], top->path))
            s->directories[kept++] = s->directories[i];
    s->count = kept;
    if (s->count < DIRECTORIES_MAX)
        s->directories[s->count++] = top->path;
}

/* The record ends with the start. Later writes show in the times of the files. */
static void search_directory(struct search *s, const struct found_path *directory, unsigned depth)
{
    struct arena *a = s->v->in->a;

    for (const struct directory_entry *e = found_path_list(directory, ENTRIES_MAX, a);
         e != NULL && e->name != NULL && s->entries < ENTRIES_MAX; e++) {
        if (e->type == DT_LNK)
            continue;
        const struct found_path *f =
            path_lookup(s->v->in->lookup, found_path_child(directory, e->name, a));

        s->entries++;
        if (!may_hold_data(s, f))
            continue;
        if (f->kind == PATH_DIRECTORY && depth < DEPTH_MAX)
            search_directory(s, f, depth + 1);
        else if (f->kind == PATH_FILE && f->size > 0 && f->modified_ms >= s->v->started_ms &&
                 (s->volume != NULL || service_view_user_owns(s->v, f) ||
                  service_view_is_managed(s->v, f->path)))
            note_data(s, f);
    }
}

/* An agent that runs no server, such as one for a disk, only keeps notes about its own node. */
static bool is_agent_without_server(const struct service_view *v)
{
    return text_starts_with(value_text(v->request, "type"), "ocf:") && v->record->port_count == 0 &&
           v->account_count <= 1;
}

void local_data_find(const struct service_view *v, const struct description *d,
                     const struct acceptance *accepted, struct findings *out)
{
    struct search s = {.v = v, .accepted = accepted};

    bool is_container = value_get(v->request, "volumes") != NULL;

    if (is_agent_without_server(v) || value_is_true(v->request, "has_scratch_volumes"))
        return;
    for (const struct used_path *u = v->used; u < v->used + v->used_count; u++)
        if ((u->use & RECORD_WRITE) != 0 && u->found->kind == PATH_FILE && u->found->size > 0 &&
            may_hold_data(&s, u->found))
            note_data(&s, u->found);
    for (const struct described_path *p = d->paths; p < d->paths + d->path_count; p++) {
        const struct found_path *f = path_lookup(v->in->lookup, p->path);
        const struct used_path *u = service_view_find(v, p->path);

        s.entries = 0;
        s.volume = is_container ? f : NULL;
        if (p->role == ROLE_OUTPUT_DIRECTORY &&
            (is_container ? u != NULL && (u->use & RECORD_WRITE) != 0 : place_is_state(p->path)) &&
            !place_is_standard_directory(p->path) && may_hold_data(&s, f))
            search_directory(&s, f, 1);
    }
    for (unsigned i = 0; i < s.count; i++)
        findings_note(
            out, FINDING_STAYS_BEHIND, s.directories[i],
            is_container
                ? "the container's volume %s has new data, and is on none of its group's file "
                  "systems"
                : "the service writes data to %s, which is on none of its group's file systems",
            s.directories[i]);
}
