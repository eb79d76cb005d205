#include "resources/inspect/discovery/storage.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/text.h"
#include "resources/inspect/discovery/helper.h"
#include "resources/inspect/places.h"
#include "resources/schema/filesystem_kinds.h"

enum { BLKID_FOUND_NOTHING = 2, ENTRIES_MAX = 1000 };

struct storage {
    const char *kind, *filesystem, *mounted_at, *used_as;
};

static bool holds_all_data(const struct subject *s, const char *mount_point)
{
    for (unsigned i = 0; i < s->data_count; i++)
        if (!s->data[i].is_shared &&
            (s->data[i].is_in_layer || !path_is_within(s->data[i].path, mount_point)))
            return false;
    return !place_is_standard_directory(mount_point);
}

static bool leads_to_data(const struct subject *s, const char *path)
{
    for (unsigned i = 0; i < s->data_count; i++)
        if (path_is_within(s->data[i].path, path))
            return true;
    return false;
}

static bool holds_only_data(struct subject *s, const char *directory)
{
    if (subject_data_contains(s, directory))
        return true;
    const struct found_path *f = path_lookup(s->lookup, directory);
    const struct directory_entry *e =
        leads_to_data(s, directory) ? found_path_list(f, ENTRIES_MAX, s->a) : NULL;

    for (; e != NULL && e->name != NULL; e++)
        if (strcmp(e->name, "lost+found") != 0 &&
            !holds_only_data(s, found_path_child(f, e->name, s->a)))
            return false;
    return e != NULL;
}

static const struct mount_entry *find_mount_of(dev_t device, struct arena *a)
{
    struct mount_table t = {0};

    mount_table_read(AT_FDCWD, "/proc/self/mountinfo", a, &t);
    for (size_t i = 0; i < t.count; i++)
        if (mount_is_of_device(&t.entries[i], device))
            return &t.entries[i];
    return NULL;
}

static const char *probe_device(const char *path, struct arena *a, int *ret_status)
{
    return helper_run((const char *[]){"blkid", "--probe", "--output", "export", path, NULL}, a,
                      ret_status);
}

static const char *probe_filesystem(struct subject *s, const char *path)
{
    int status;
    const char *probed = probe_device(path, s->a, &status);
    const char *type = helper_field(probed, "TYPE", s->a);
    char start[2];

    /* blkid also finds nothing on a device that it cannot read. */
    if (file_read_prefix(path, start, sizeof start) <= 0 ||
        (status != 0 && status != BLKID_FOUND_NOTHING))
        subject_refuse(s, "the device %s cannot be read here. Check it with `blkid --probe`", path);
    else if (helper_field(probed, "PTTYPE", s->a)[0] != '\0' && type[0] == '\0')
        subject_refuse(s, "the disk %s has a partition table. Name one of its partitions", path);
    else if (type[0] != '\0' && strcmp(helper_field(probed, "USAGE", s->a), "filesystem") != 0)
        subject_refuse(s, "the device %s holds %s, which is no file system. Name another device",
                       path, type);
    return type;
}

static struct storage examine_device(struct subject *s, const char *given, const char *path,
                                     dev_t device)
{
    const struct mount_entry *m = find_mount_of(device, s->a);

    /* A mount of a part of the file system does not show what else that holds. */
    if (m != NULL && (strcmp(m->root, "/") != 0 || !holds_all_data(s, m->point) ||
                      !holds_only_data(s, m->point)))
        subject_refuse(s,
                       "the device %s is mounted at %s, where it holds other files than the "
                       "service's data. Unmount it, or name another device",
                       given, m->point);
    if (text_starts_with(given, "/dev/sd") || text_starts_with(given, "/dev/vd") ||
        text_starts_with(given, "/dev/nvme"))
        subject_note(s,
                     "The name %s can mean another disk on another node or after a boot. Prefer "
                     "its name in /dev/disk/by-id.",
                     given);
    return (struct storage){.kind = "device",
                            .filesystem = m != NULL ? m->type : probe_filesystem(s, path),
                            .mounted_at = m != NULL ? m->point : NULL};
}

static const char *resolve_tag(const char *tag, struct arena *a)
{
    int status;
    const char *found = helper_run((const char *[]){"findfs", tag, NULL}, a, &status);

    return status == 0 ? arena_strndup(a, found, strcspn(found, "\n")) : "";
}

/* Get where a path or a tag leads; to "/" if nowhere. */
static const struct found_path *look_up(struct subject *s, const char *name)
{
    const char *path = device_is_tag(name) ? resolve_tag(name, s->a) : name;

    return path_lookup(s->lookup, path[0] == '/' ? path : "/");
}

/* Returns 0 for anything but a block device. */
static dev_t device_number(const struct found_path *f)
{
    struct stat file;

    return f->kind == PATH_SPECIAL && stat(f->path, &file) == 0 && S_ISBLK(file.st_mode)
               ? file.st_rdev
               : 0;
}

static const char *read_uuid(const struct found_path *device, struct arena *a)
{
    int status;

    return helper_field(probe_device(device->path, a, &status), "UUID", a);
}

/* Two paths to one disk have different numbers, but the same file system. */
static const char *find_among(struct subject *s, const struct found_path *device,
                              const struct value *names)
{
    const char *uuid = read_uuid(device, s->a);

    VALUE_EACH (name, names) {
        if (name->type != VALUE_STR)
            continue;
        const struct found_path *other = look_up(s, name->str);

        if (device_number(other) == device_number(device) ||
            (device_number(other) != 0 && uuid[0] != '\0' &&
             strcmp(read_uuid(other, s->a), uuid) == 0))
            return name->str;
        if (device_number(other) == 0 && text_starts_with(name->str, "/dev/"))
            subject_gap(s,
                        "The cluster uses the disk %s, and this node has none of that name. Make "
                        "sure that %s is another disk.",
                        name->str, device->path);
    }
    return NULL;
}

static struct storage examine_any(struct subject *s, const char *given, const struct value *used)
{
    if (strcmp(given, DISCOVERY_MIRROR) == 0) /* `holdfast mirror create` checks the disks. */
        return (struct storage){.kind = DISCOVERY_MIRROR, .filesystem = "ext4"};
    if (filesystem_is_nfs("", given)) {
        subject_gap(s, "The export %s was not tried. It needs no_root_squash.", given);
        return (struct storage){.kind = "export", .filesystem = "nfs"};
    }
    const struct found_path *f = look_up(s, given);

    if (device_number(f) != 0) {
        const char *used_as = find_among(s, f, used);

        return used_as != NULL ? (struct storage){.kind = "device", .used_as = used_as}
                               : examine_device(s, given, f->path, device_number(f));
    }
    if (given[0] != '/' || f->kind != PATH_DIRECTORY)
        subject_refuse(s, "%s is neither a block device nor a directory on this node", given);
    else if (!f->mount->is_shared &&
             (!f->mount->is_from_outside || place_is_standard_directory(f->mount->entry->point)))
        subject_refuse(s,
                       "the directory %s is on this node alone. Name a directory of a file system "
                       "that all nodes mount, a shared disk or an NFS export",
                       given);
    /* Only the administrator knows that a directory of a container's host is the same everywhere.
     */
    for (struct data_directory *d = s->data; s->refusals.count == 0 && d < s->data + s->data_count;
         d++)
        d->is_shared |= !d->is_in_layer && path_is_within(d->path, f->path);
    return (struct storage){.kind = "directory", .filesystem = ""};
}

/* A resource does not mount anything over another mount. */
static void note_mount_points(struct subject *s)
{
    for (const struct data_directory *d = s->data; d < s->data + s->data_count; d++)
        if (d->target == NULL && !d->is_shared &&
            strcmp(path_lookup(s->lookup, d->path)->mount->entry->point, d->path) == 0)
            subject_note(s,
                         "%s is a mount point. Once its data is copied, unmount it, and remove it "
                         "from /etc/fstab on every node.",
                         d->path);
}

void storage_write(struct subject *s, const char *given, const struct value *used)
{
    struct storage storage = examine_any(s, given, used);

    if (storage.mounted_at == NULL)
        note_mount_points(s);
    for (const struct data_directory *d = s->data; d < s->data + s->data_count; d++)
        if (d->is_crowded && !d->is_shared)
            subject_refuse(s,
                           "the directory %s has other files than this guest's disks. Move the "
                           "disks to a directory of their own",
                           d->path);
    sink_kv_map(s->answer, "storage", 4);
    sink_kv_str(s->answer, "kind", storage.kind);
    sink_kv_str(s->answer, "filesystem", storage.filesystem);
    sink_kv_str(s->answer, "mounted_at", storage.mounted_at);
    sink_kv_str(s->answer, "used_as", storage.used_as);
}
