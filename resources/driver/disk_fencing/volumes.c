#include "resources/driver/disk_fencing/volumes.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "base/error.h"
#include "base/file.h"
#include "resources/driver/disk_fencing/lvm.h"
#include "resources/driver/disk_fencing/warnings.h"
#include "resources/driver/standby_question.h"
#include "resources/os/reservations/block.h"

#define PV_FIELDS "vg_uuid,pv_name,pv_size,dev_size"
#define ADVICE "check this node's `lvm lvmdevices`, `lvm systemid` and `pvs`"

/* A device-mapper UUID is "LVM-", the VG's UUID and the LV's UUID. Inner layers have a suffix. */
enum { PREFIX_BYTES = 4, ID_BYTES = 32, UUID_BYTES = PREFIX_BYTES + 2 * ID_BYTES };
enum { VG_UUID, LV_UUID, LV_PATH, LV_ATTRIBUTES };
enum { PV_GROUP, PV_NAME, PV_SIZE, DEVICE_SIZE };

struct volume {
    const char *directory, *uuid;
    const char *path;  /* The volume's current path in LVM; NULL: LVM does not know it. */
    bool is_needed;    /* The resource's device is on this volume. */
    bool is_removed;   /* LVM knows the volume group, but not the volume. */
    bool has_namesake; /* LVM has a plain volume with the mapping's name. */
    const char *error; /* Why it cannot be refreshed, or NULL. */
};

struct volumes {
    struct driver *driver;
    struct volume *items;
    unsigned count, capacity;
};

static const char *device_mapper_path(const char *directory, struct arena *a)
{
    return arena_printf(a, "/dev/mapper/%s", block_attribute(directory, "dm/name", a));
}

/* Compare a UUID that LVM has printed with the start of `bare`, which has no dashes. */
static bool uuid_matches(const char *printed, const char *bare)
{
    const char *at = bare;

    for (; *printed != '\0'; printed++)
        if (*printed != '-' && *printed != *at++)
            return false;
    return at - bare == ID_BYTES;
}

/* A hidden part of a logical volume, such as a pvmove mirror, is refreshed with the volume. */
static bool is_hidden_lvm_volume(const char *directory, const char *uuid, struct arena *a)
{
    const char *group = arena_printf(a, "%.*s", PREFIX_BYTES + ID_BYTES, uuid);

    for (const char **above = block_list_dir(directory, "holders", a); *above != NULL; above++)
        if (block_has_dm_uuid_prefix(*above, group, a))
            return true;
    return strlen(uuid) > UUID_BYTES;
}

static bool is_lvm_volume_not_in_list(const struct volumes *all, const char *directory)
{
    struct arena *a = &all->driver->call;
    const char *uuid = block_attribute(directory, "dm/uuid", a);

    for (unsigned i = 0; i < all->count; i++)
        if (strcmp(all->items[i].uuid, uuid) == 0)
            return false;
    return block_has_dm_uuid_prefix(directory, "LVM-", a) &&
           !is_hidden_lvm_volume(directory, uuid, a);
}

static void add_volume(struct volumes *all, const char *directory, bool is_needed)
{
    struct arena *a = &all->driver->call;

    if (all->count < all->capacity && is_lvm_volume_not_in_list(all, directory))
        all->items[all->count++] =
            (struct volume){block_directory(block_device_number(directory, a), a),
                            block_attribute(directory, "dm/uuid", a),
                            device_mapper_path(directory, a), .is_needed = is_needed};
}

/* Add the active volumes of the volume group of `physical`. After a pvmove to it, this node still
 * maps them to the old disk, which the group may no longer have. False if LVM does not answer. */
static bool add_volume_group(struct volumes *all, const char *physical)
{
    struct driver *d = all->driver;
    const char **one = block_list_dir("/sys", "block", &d->call);
    const char *node = block_device_path(physical, &d->call);

    while (*one != NULL && !is_lvm_volume_not_in_list(all, *one))
        one++;
    if (*one == NULL || !lvm_is_physical_volume(physical, &d->call))
        return true;
    struct lvm_report found = lvm_report(d, "pvs", PV_FIELDS, true, node);
    if (found.status > 0) /* LVM has the option --devices since 2.03.12. */
        found = lvm_report(d, "pvs", PV_FIELDS, true, NULL);
    const struct lvm_row *r = found.rows;
    while (r < found.rows + found.count && !file_is_same(r->fields[PV_NAME], node))
        r++;
    for (; r < found.rows + found.count && *one != NULL; one++)
        if (is_lvm_volume_not_in_list(all, *one) &&
            uuid_matches(r->fields[PV_GROUP],
                         block_attribute(*one, "dm/uuid", &d->call) + PREFIX_BYTES))
            add_volume(all, *one, false);
    return found.status != TOOL_NO_ANSWER;
}

/* Collect the active logical volumes within `scope`. Returns false if LVM does not answer. */
static bool find_volumes(struct volumes *all, dev_t device, enum refresh_scope scope)
{
    struct arena *a = &all->driver->call;
    const char **above = block_list_above(block_directory(device, a), a);

    for (const char **one = block_list_dir("/sys", "block", a); *one != NULL; one++)
        all->capacity++;
    all->items = arena_alloc(a, (all->capacity + 1) * sizeof *all->items);
    for (const char **one = block_logical_volumes(device, a); *one != NULL; one++)
        add_volume(all, *one, true);
    for (const char **one = above; scope == REFRESH_ABOVE && *one != NULL; one++)
        add_volume(all, *one, false);
    for (const char **one = above; scope == REFRESH_ABOVE && *one != NULL; one++)
        if (!add_volume_group(all, *one))
            return false;
    return true;
}

/* Match by UUID: by name, LVM would refresh a new volume of that name, not the old mapping. */
static void match_volume_by_uuid(struct volume *v, const struct lvm_report *known)
{
    const char *name = v->path;

    if (known->status != 0 || strlen(v->uuid) != UUID_BYTES)
        return;
    v->path = NULL;
    for (const struct lvm_row *r = known->rows; r < known->rows + known->count; r++) {
        bool is_of_group = uuid_matches(r->fields[VG_UUID], v->uuid + PREFIX_BYTES);

        if (is_of_group && uuid_matches(r->fields[LV_UUID], v->uuid + PREFIX_BYTES + ID_BYTES))
            v->path = r->fields[LV_PATH];
        v->is_removed |= is_of_group;
        v->has_namesake |=
            strcmp(r->fields[LV_PATH], name) == 0 && *r->fields[LV_ATTRIBUTES] == '-';
    }
    v->is_removed &= v->path == NULL;
    if (v->path == NULL)
        v->error = v->is_removed ? "it was removed" : "LVM does not find it";
}

static struct tool_output run_lvchange_refresh(struct driver *d, const struct volume *items,
                                               unsigned count)
{
    const char **argv = arena_alloc(&d->call, (count + 5) * sizeof *argv), **next = argv;

    *next++ = "lvm";
    *next++ = "lvchange";
    *next++ = "--refresh";
    if (d->question != NULL)
        *next++ = "--test";
    const char **first = next;
    for (unsigned i = 0; i < count; i++)
        if (items[i].path != NULL)
            *next++ = items[i].path;
    return next != first ? lvm_run(d, argv) : (struct tool_output){0, ""};
}

/* A volume may have been extended to a disk that has grown, and that is not rescanned yet. */
static void rescan_grown_disks(const struct volumes *all)
{
    struct driver *d = all->driver;
    struct lvm_report disks = lvm_report(d, "pvs", PV_FIELDS, false, NULL);
    struct stat s;

    for (const struct lvm_row *r = disks.rows; r < disks.rows + disks.count; r++) {
        bool is_of_group = false;

        for (unsigned i = 0; i < all->count; i++)
            is_of_group |= uuid_matches(r->fields[PV_GROUP], all->items[i].uuid + PREFIX_BYTES);
        if (is_of_group && stat(r->fields[PV_NAME], &s) == 0 &&
            strtoull(r->fields[PV_SIZE], NULL, 10) > strtoull(r->fields[DEVICE_SIZE], NULL, 10))
            refresh_disks(d, block_directory(s.st_rdev, &d->call));
    }
}

/* Refresh the volumes, and record the error of each. Returns TOOL_NOT_FOUND, TOOL_NO_ANSWER or
 * 0. */
static int refresh_all_volumes(struct volumes *all, dev_t device, enum refresh_scope scope)
{
    struct driver *d = all->driver;

    if (!find_volumes(all, device, scope))
        return TOOL_NO_ANSWER;
    if (all->count == 0)
        return 0;
    struct lvm_report known =
        lvm_report(d, "lvs", "vg_uuid,lv_uuid,lv_dm_path,lv_attr", false, NULL);
    if (known.status == TOOL_NOT_FOUND || known.status == TOOL_NO_ANSWER)
        return known.status;
    for (unsigned i = 0; i < all->count; i++)
        match_volume_by_uuid(&all->items[i], &known);
    struct tool_output r = run_lvchange_refresh(d, all->items, all->count);
    if (r.status <= 0)
        return r.status;
    if (d->question == NULL)
        rescan_grown_disks(all);
    for (struct volume *v = all->items; v < all->items + all->count; v++) {
        if ((r = run_lvchange_refresh(d, v, 1)).status == TOOL_NO_ANSWER)
            return r.status;
        /* Ignore a failed refresh of a RAID volume: LVM refuses it if a disk is lost. A RAID is
         * active on one node only, so this node's mapping is current anyway. */
        if (r.status != 0 && !block_is_on_lvm_raid(v->directory, &d->call))
            v->error = tool_output_line(r, &d->call);
        else if (r.status != 0 && d->question == NULL)
            driver_log("%s is not refreshed; its RAID may be degraded: %s", v->path,
                       tool_output_line(r, &d->call));
    }
    return 0;
}

static enum driver_outcome refuse_stale_volume(struct driver *d, const struct volume *v)
{
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_IO_DEVICE,
        "this node's mapping of %s may be outdated, and cannot be refreshed (%s): %s",
        device_mapper_path(v->directory, &d->call), v->error,
        v->is_removed ? "stop whatever uses it, and remove it with `dmsetup remove`" : ADVICE);
}

/* dmsetup works also if LVM does not know the volume. */
static bool deactivate_volume(struct driver *d, const struct volume *v)
{
    struct arena *a = &d->call;
    const char *path = device_mapper_path(v->directory, a);

    driver_progress(TOOL_MS, "the deactivation of %s", path);
    if (TOOL_RUN(a, "dmsetup", "remove", "--retry", strrchr(path, '/') + 1).status != 0)
        return false;
    if (v->has_namesake && LVM_RUN(d, "lvchange", "-ay", path).status == 0)
        return true;
    const char *text =
        arena_printf(a, "%s was deactivated, because it cannot be refreshed (%s)", path, v->error);
    if (v->is_removed)
        driver_log("%s", text);
    else
        warnings_log_and_report(TOPIC_OUTDATED, path,
                                arena_printf(a, "%s: " ADVICE ", and activate it again", text));
    return true;
}

enum driver_outcome volumes_refresh(struct driver *d, dev_t device, enum refresh_scope scope)
{
    struct volumes all = {.driver = d};
    int status = refresh_all_volumes(&all, device, scope);

    if (status == TOOL_NO_ANSWER)
        return driver_fail(ERROR_TIMEOUT,
                           "LVM has not refreshed the volumes of %s in time: check that `lvs` "
                           "answers on this node",
                           driver_text(d, "Device"));
    if (status == TOOL_NOT_FOUND) /* A container may have been given the volume, but no lvm. */
        driver_log("the logical volumes are not refreshed, because lvm is not installed");
    for (unsigned i = all.count; i-- > 0;) { /* Go backwards, to handle upper volumes first. */
        const struct volume *v = &all.items[i];

        if (v->error != NULL && (v->is_needed || !deactivate_volume(d, v)))
            return refuse_stale_volume(d, v);
    }
    return DRIVER_DONE;
}

enum driver_outcome volumes_check_refreshable(struct driver *d, dev_t device,
                                              enum refresh_scope scope)
{
    struct volumes all = {.driver = d};

    if (refresh_all_volumes(&all, device, scope) == TOOL_NO_ANSWER &&
        start_check_is_thorough(d->question))
        return driver_fail(ERROR_TIMEOUT, STANDBY_UNCHECKED "LVM has not answered in time");
    for (const struct volume *v = all.items; v < all.items + all.count; v++) {
        bool is_held = v->is_needed || *block_list_dir(v->directory, "holders", &d->call) != NULL;

        if (v->error != NULL && (is_held || !v->is_removed))
            return refuse_stale_volume(d, v);
    }
    return DRIVER_DONE;
}
