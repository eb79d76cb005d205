/* Finds and describes a guest of libvirt. */
#include "resources/inspect/discovery/finders.h"
#include "resources/inspect/discovery/helper.h"
#include "resources/inspect/places.h"

enum { ENTRIES_MAX = 1000 };

struct sighted domain_find(const char *type, const char *name, struct arena *a)
{
    if (name[0] == '/') /* The driver would read that file. */
        return (struct sighted){.outcome = SUBJECT_ABSENT};
    const struct value *answer = helper_ask_driver(type, "Domain", name, a);

    if (answer == NULL)
        return (struct sighted){.outcome = SUBJECT_UNREACHABLE};
    if (value_get(answer, "name") == NULL)
        return (struct sighted){.outcome = SUBJECT_ABSENT};
    return (struct sighted){.outcome = value_is_true(answer, "running") ? SUBJECT_RUNNING
                                                                        : SUBJECT_STOPPED,
                            .answer = answer};
}

static bool is_disk_of_guest(struct subject *s, const struct value *disks, const char *path)
{
    VALUE_EACH (disk, disks)
        if (strcmp(path_lookup(s->lookup, value_text(disk, "path"))->path, path) == 0)
            return true;
    return false;
}

/* The whole directory moves with the guest, so it must not have the images of other guests. */
static bool is_crowded(struct subject *s, const struct value *disks,
                       const struct found_path *directory)
{
    for (const struct directory_entry *e = found_path_list(directory, ENTRIES_MAX, s->a);
         e != NULL && e->name != NULL; e++)
        if (strcmp(e->name, "lost+found") != 0 &&
            !is_disk_of_guest(s, disks, found_path_child(directory, e->name, s->a)))
            return true;
    return place_is_standard_directory(directory->path);
}

static void note_disk(struct subject *s, const struct value *disks, const struct value *disk)
{
    const char *path = value_text(disk, "path");
    const struct found_path *f = path_lookup(s->lookup, path);

    if (path[0] != '/' || f->kind != PATH_FILE) {
        subject_gap(s,
                    "It is not known whether other nodes can reach the disk %s, which is no "
                    "image file.",
                    value_text(disk, "name"));
        return;
    }
    bool is_shared = f->mount->is_shared;

    if (!value_is_true(disk, "writable")) {
        if (!is_shared && !subject_data_contains(s, f->path))
            subject_note(s, "The guest reads %s, which every node needs.", f->path);
        return;
    }
    subject_add_data(s, (struct data_directory){
                            .path = f->parent->path,
                            .reason = arena_printf(s->a, "it has the disk %s", path_name(f->path)),
                            .is_shared = is_shared,
                            .is_crowded = is_crowded(s, disks, f->parent)});
}

void domain_describe(struct subject *s, const struct sighted *found)
{
    const struct value *disks = value_get(found->answer, "disks");

    s->name = value_text(found->answer, "name");
    sink_kv_map_begin(s->answer, "properties");
    sink_kv_str(s->answer, "Domain", s->name);
    if (value_is_true(found->answer, "agent_answers"))
        sink_kv_bool(s->answer, "CheckHeartbeat", true);
    else
        subject_gap(s, "No guest agent answers, so Holdfast notices only if QEMU exits. Install "
                       "qemu-guest-agent in the guest, and set CheckHeartbeat.");
    sink_end(s->answer);
    sink_kv_bool(s->answer, "autostart", value_is_true(found->answer, "autostart"));
    VALUE_EACH (disk, disks)
        note_disk(s, disks, disk);
}
