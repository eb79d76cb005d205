#include "resources/inspect/discovery/container_data.h"

#include <sys/stat.h>

#include "base/text.h"
#include "resources/inspect/places.h"
#include "resources/schema/filesystem_kinds.h"

enum { CHANGES_MAX = 5000 };

/* ------------------------------------------------------------------- volumes */

struct volume {
    const char *name; /* "" for a path of the node. */
    const char *path, *target;
    const char *type, *device; /* The options of a named volume. */
    bool is_writable;
    /* The engine mounts something at `path`, and only while a container uses the volume. */
    bool is_mounted_on_use;
};

static const struct value *find_definition(const struct value *definitions, const char *name)
{
    VALUE_EACH (definition, definitions)
        if (value_is_str(value_get(definition, "Name"), name))
            return definition;
    return NULL;
}

static struct volume read_volume(struct subject *s, const struct value *mount,
                                 const struct value *definitions)
{
    const struct value *definition = find_definition(definitions, value_text(mount, "Name"));
    const struct value *options = value_get(definition, "Options");
    struct volume v = {.name = value_text(mount, "Name"),
                       .path = value_text(mount, "Source"),
                       .target = value_text(mount, "Destination"),
                       .type = value_text(options, "type"),
                       .device = value_text(options, "device"),
                       .is_writable = value_is_true(mount, "RW")};

    if (v.name[0] == '\0')
        return v;
    if (definition == NULL)
        subject_refuse(s, "the engine has not described the volume %s. Try again", v.name);
    bool is_local = value_is_str(value_get(definition, "Driver"), "local");

    if (is_local && v.device[0] == '/' &&
        (list_has(value_text(options, "o"), "bind") ||
         list_has(value_text(options, "o"), "rbind"))) {
        v.name = "";
        v.path = v.device;
    } else {
        v.is_mounted_on_use = !is_local || v.device[0] != '\0';
    }
    return v;
}

static void add_volume(struct subject *s, const struct volume *v, bool is_shared)
{
    subject_add_data(s, (struct data_directory){
                            .path = v->path,
                            .target = v->target,
                            .reason = arena_printf(s->a, "it is the volume at %s", v->target),
                            .is_shared = is_shared});
}

static void note_mounted_volume(struct subject *s, const struct volume *v)
{
    if (filesystem_is_network(v->type, v->device) && v->path[0] == '/')
        add_volume(s, v, true);
    else
        subject_gap(s,
                    "The engine mounts the volume %s, at %s, from storage of its own. Its files "
                    "are not copied, and it is not known whether other nodes can reach them.",
                    v->name, v->target);
}

static void note_directory(struct subject *s, const struct volume *v, const struct found_path *f)
{
    bool is_of_node = v->name[0] == '\0';

    if (is_of_node &&
        (!v->is_writable || place_is_runtime_interface(v->path) || f->kind == PATH_SPECIAL))
        return;
    if (v->is_writable && place_is_never_data(v->target))
        text_set_add(&s->disposable, v->target);
    else if (f->kind != PATH_DIRECTORY)
        subject_gap(s,
                    "The container may write to %s, which is no directory of this node, and so "
                    "cannot move with it.",
                    v->path);
    else if (place_is_standard_directory(v->path) && !f->mount->is_shared)
        subject_gap_common_volume(s, v->path);
    else
        add_volume(s, v, f->mount->is_shared);
}

static void write_volume(struct subject *s, struct volume v, struct sink *out)
{
    const char *source = v.name[0] != '\0' ? v.name : v.path;

    if (v.is_mounted_on_use) {
        note_mounted_volume(s, &v);
    } else if (v.path[0] == '/') {
        const struct found_path *f = path_lookup(s->lookup, v.path);

        v.path = f->kind == PATH_DIRECTORY ? f->path : v.path;
        note_directory(s, &v, f);
    } else {
        subject_gap(s, "The mount at %s is not carried over, because its source is not known.",
                    v.target);
        return;
    }
    sink_map(out, 5);
    sink_kv_str(out, "source", source);
    sink_kv_str(out, "path", v.path);
    sink_kv_str(out, "target", v.target);
    sink_kv_str(out, "options", v.is_writable ? "" : "ro");
    sink_kv_bool(out, "mounted_on_use", v.is_mounted_on_use);
}

/* Volumes would mount the whole volume, in which the service would not find its files. */
static void refuse_subpaths(struct subject *s, const struct value *container)
{
    VALUE_EACH (mount, value_get(value_get(container, "HostConfig"), "Mounts"))
        if (value_text(value_get(mount, "VolumeOptions"), "Subpath")[0] != '\0')
            subject_refuse(s,
                           "the container mounts only a part of the volume %s. Mount that "
                           "directory by its path instead",
                           value_text(mount, "Source"));
}

/* --------------------------------------------------------------------- layer */

static bool is_in_mount(const struct value *container, const char *path)
{
    VALUE_EACH (mount, value_get(container, "Mounts"))
        if (path_is_within(path, value_text(mount, "Destination")))
            return true;
    return false;
}

/* Returns false if no volume can hold the file. */
static bool add_directory_in_layer(struct subject *s, const char *file)
{
    const char *directory = place_top_directory(path_parent(file, s->a), s->a);

    if (!place_may_hold_data(file) || place_is_standard_directory(directory))
        return false;
    subject_add_data(s, (struct data_directory){
                            .path = directory,
                            .target = directory,
                            .is_in_layer = true,
                            .reason = "the container has written there, outside its volumes"});
    return true;
}

static bool is_in_layer_data(const struct subject *s, const char *path)
{
    for (const struct data_directory *d = s->data; d < s->data + s->data_count; d++)
        if (d->is_in_layer && path_is_within(path, d->path))
            return true;
    return false;
}

static void note_lost_files(struct subject *s, const char *const *files, unsigned count)
{
    struct text_set lost = {0};

    for (unsigned i = 0; i < count; i++)
        if (!is_in_layer_data(s, files[i]))
            text_set_add(&lost, files[i]);
    if (lost.count > 0)
        subject_gap(s,
                    "It is not known whether these files are data: %s. The container has written "
                    "them outside its volumes, so they are not copied, and such files are lost at "
                    "each stop. `%s diff` lists all. Put those that matter into a volume first.",
                    text_set_join(&lost, s->a), s->type);
}

/* Each start makes a new container, so whatever it has written outside its volumes is lost. */
static void search_layer(struct subject *s, const struct value *container,
                         const struct value *changes)
{
    pid_t pid = (pid_t)value_number(value_get(container, "State"), "Pid");
    const char **others = arena_alloc(s->a, CHANGES_MAX * sizeof *others);
    unsigned other_count = 0;
    struct stat file;

    if (changes == NULL || pid == 0 || changes->len > CHANGES_MAX)
        subject_gap(s, "What the container has written outside its volumes could not be listed "
                       "in full. Such files are lost at each stop.");
    for (uint32_t i = 0; changes != NULL && pid != 0 && i < changes->len && i < CHANGES_MAX; i++) {
        const char *path = value_text(&changes->items[i], "Path");

        if (path[0] != '/' || place_is_never_data(path) ||
            place_source_of_cache(path, s->a) != NULL || is_in_mount(container, path) ||
            lstat(arena_printf(s->a, "/proc/%d/root%s", (int)pid, path), &file) != 0 ||
            !S_ISREG(file.st_mode) || file.st_size == 0)
            continue;
        if (!add_directory_in_layer(s, path))
            others[other_count++] = path;
    }
    note_lost_files(s, others, other_count);
}

void container_data_search(struct subject *s, const struct value *answer)
{
    const struct value *container = value_get(answer, "container");

    refuse_subpaths(s, container);
    sink_kv_array_begin(s->answer, "volumes");
    VALUE_EACH (mount, value_get(container, "Mounts")) {
        if (value_is_str(value_get(mount, "Type"), "tmpfs"))
            subject_note(s, "The tmpfs at %s is carried over only if Options has it in Tmpfs.",
                         value_text(mount, "Destination"));
        else
            write_volume(s, read_volume(s, mount, value_get(answer, "volumes")), s->answer);
    }
    sink_end(s->answer);
    search_layer(s, container, value_get_array(answer, "changes"));
}
