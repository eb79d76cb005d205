#include "groupmgr/state/resources/state_path_list.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/resources/sets.h"

const char *resource_state_path(const struct resource *r, unsigned position)
{
    const struct resource_record *record = resource_record(r);

    return position < record->state_path_count ? record->state_paths[position] : NULL;
}

uint64_t resource_last_run_number(const struct resource *r)
{
    return resource_record(r)->last_run;
}

static bool resource_tracks_state_paths(const struct resource *r)
{
    return strcmp(r->type, "Virtual Machine") == 0;
}

void state_paths_name_directory(const struct cluster *c, struct resource_record *r)
{
    if (resource_tracks_state_paths(&r->resource))
        r->directory_ms = c->now_ms;
}

struct guest_directory resource_guest_directory(const struct resource *r)
{
    uint64_t stamp_ms = resource_record(resource_definition(r))->directory_ms;
    struct guest_directory directory = {};

    if (stamp_ms != 0)
        snprintf(directory.name, sizeof directory.name,
                 GUEST_DIRECTORY_PREFIX "%" PRIu64 "-%" PRIu64, r->id, stamp_ms);
    return directory;
}

enum guest_files resource_guest_files(const struct resource *r)
{
    const struct resource_record *record = resource_record(r);
    bool has_run =
        record->last_run != 0 && record->state_path_count > 0 && record->state_paths[0][0] == '/';

    return record->files == GUEST_FILES_UNKNOWN && has_run ? GUEST_FILES_DIRECTORY : record->files;
}

bool resource_is_saved(const struct resource *r)
{
    return resource_record(r)->files == GUEST_FILES_SAVED &&
           (r->state == RESOURCE_OFFLINE || r->state == RESOURCE_FAILED);
}

bool group_is_saved(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (resource_is_saved(g->resources[i]))
            return true;
    return false;
}

static void state_path_append(struct resource_record *r, const char *path)
{
    r->state_paths = xrealloc(r->state_paths, (r->state_path_count + 1) * sizeof *r->state_paths);
    r->state_paths[r->state_path_count++] = xstrdup(path);
}

/* If the list is full, drop its newest path: StatePath changed again before the VM could save
 * there. While the VM is Online, half of the list is reserved for changes during the next stop. */
void state_paths_add(struct resource_record *r)
{
    unsigned max = r->resource.state == RESOURCE_ONLINE ? STATE_PATHS_MAX / 2 : STATE_PATHS_MAX;
    const char *path;

    if (!resource_tracks_state_paths(&r->resource))
        return;
    path = resource_text_property(&r->resource, "StatePath");
    for (unsigned i = 0; i < r->state_path_count; i++)
        if (strcmp(r->state_paths[i], path) == 0)
            return;
    if (r->state_path_count >= max)
        free(r->state_paths[--r->state_path_count]);
    state_path_append(r, path);
}

/* A failed start records no path: a mistyped StatePath must not block the next start. */
void state_paths_on_state_change(struct resource_record *r, enum resource_state from)
{
    const struct resource *res = &r->resource;

    if (from == RESOURCE_ONLINE_PENDING && res->state == RESOURCE_ONLINE &&
        resource_tracks_state_paths(res)) {
        r->last_run = res->operation;
        r->files = GUEST_FILES_UNKNOWN;
        /* Forget the old StatePath values: the start has consumed all saved memory images. Keep
         * them if the settings changed during the start, as the VM may still use an old one. */
        if (res->changed_index <= res->operation)
            state_paths_forget(r);
    }
    if (res->state == RESOURCE_ONLINE || res->state == RESOURCE_OFFLINE_PENDING)
        state_paths_add(r);
}

void state_paths_forget(struct resource_record *r)
{
    while (r->state_path_count > 0)
        free(r->state_paths[--r->state_path_count]);
    free(r->state_paths);
    r->state_paths = NULL;
}

void state_paths_write(const struct resource_record *r, struct field_writer *w)
{
    field_uint(w, "last_run", r->last_run);
    field_uint(w, "directory_ms", r->directory_ms);
    field_uint(w, "files", r->files);
    if (field_array(w, "state_paths", r->state_path_count))
        for (unsigned i = 0; i < r->state_path_count; i++)
            sink_str(w->s, r->state_paths[i]);
}

void state_paths_read(struct field_reader *reader, struct resource_record *r)
{
    uint32_t count;
    const struct value *items = read_array(reader, "state_paths", &count);

    r->last_run = read_uint(reader, "last_run", UINT64_MAX);
    r->directory_ms = read_uint(reader, "directory_ms", UINT64_MAX);
    r->files = (enum guest_files)read_uint(reader, "files", GUEST_FILES_SAVED);
    reader->bad |= count > STATE_PATHS_MAX;
    for (unsigned i = 0; !reader->bad && i < count; i++) {
        reader->bad = items[i].type != VALUE_STR || strlen(items[i].str) != items[i].len;
        if (!reader->bad)
            state_path_append(r, items[i].str);
    }
}
