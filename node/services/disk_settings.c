#include "node/services/disk_settings.h"

#include "base/mount_options.h"
#include "groupmgr/state/resources/guard.h"

/* The types that use storage, with the names of their properties. */
static const struct storage_type {
    const char *type, *kind, *options;
    const char *device; /* Name of the device property; NULL: agents may use Environment instead. */
    bool mounts;
} storage_types[] = {
    {"File System", "Type", "Options", "Device", true},
    {"Physical Disk", "", "", "Device", false},
    {"ocf:heartbeat:Filesystem", "fstype", "options", NULL, true},
    {"ocf:heartbeat:ZFS", "", "", NULL, true},
    {"ocf:heartbeat:LVM-activate", "", "", NULL, false},
    {"ocf:heartbeat:LVM", "", "", NULL, false},
    {"ocf:heartbeat:Raid1", "", "", NULL, false},
    {"ocf:heartbeat:mdraid", "", "", NULL, false},
};

static const struct storage_type *storage_type(const char *type)
{
    for (size_t i = 0; i < sizeof storage_types / sizeof storage_types[0]; i++)
        if (type[0] == storage_types[i].type[0] && strcmp(type, storage_types[i].type) == 0)
            return &storage_types[i];
    return NULL;
}

bool disk_type_uses_storage(const char *type)
{
    return storage_type(type) != NULL;
}

bool disk_type_mounts(const char *type)
{
    const struct storage_type *t = storage_type(type);

    return t != NULL && t->mounts;
}

static const char *property_text(const struct resource *r, const char *name, bool in_force)
{
    for (unsigned i = 0; in_force && i < r->in_force_count; i++)
        if (name_equal(r->in_force[i].name, name) && r->in_force[i].type == PROPERTY_SZ)
            return r->in_force[i].text;
    return resource_text_property(r, name);
}

bool resource_writes_shared_storage(const struct resource *r, bool in_force)
{
    const struct storage_type *t = storage_type(r->type);

    return t != NULL && (t->device == NULL || property_text(r, t->device, in_force)[0] != '\0') &&
           mount_needs_disk_fencing(property_text(r, t->kind, in_force),
                                    property_text(r, t->options, in_force));
}

static bool is_disk(const struct resource *r)
{
    return strcmp(r->type, "Physical Disk") == 0;
}

bool resource_depends_on_disk(const struct resource *r)
{
    return resource_has_provider_that(r, is_disk);
}

bool resource_relies_on_drbd_fencing(const struct resource *r)
{
    enum disk_fencing fencing = DISK_FENCING_AUTO;

    disk_fencing_parse(resource_text_property(r, "DiskFencing"), &fencing);
    if (resource_has_disk(r) && (fencing != DISK_FENCING_NONE ||
                                 (resource_uses_disk(r) && r->disk.fencing != DISK_FENCING_NONE)))
        return false;
    return (r->id == 0 || r->group->fencing_resource != r->id) &&
           resource_has_provider_that(r, resource_promotes_drbd);
}

struct disk_order disk_settings_for_next_start(const struct resource *r)
{
    enum disk_fencing fencing = resource_disk_fencing_mode(r);

    if (!resource_has_disk(r))
        return (struct disk_order){0};
    if (r->id != 0)
        return (struct disk_order){fencing, resource_must_reserve_disk(r),
                                   resource_reservation_tag(r)};
    return (struct disk_order){fencing, fencing == DISK_FENCING_RESERVATION, r->group->disk_tag};
}

bool disk_protection_depends_on_node(const struct resource *r)
{
    enum disk_fencing fencing = disk_settings_for_next_start(r).fencing;

    return fencing != DISK_FENCING_NONE && fencing != DISK_FENCING_WAIT &&
           resource_writes_shared_storage(r, false);
}
