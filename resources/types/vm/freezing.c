#include "resources/types/vm/freezing.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/mount_options.h"
#include "resources/driver/claim.h"
#include "resources/driver/disk_fencing/disk_claim.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/os/cgroup.h"
#include "resources/types/vm/ownership.h"
#include "resources/types/vm/record/devices.h"

#define OWN_CGROUP "/holdfast-guest-"

/* -------------------------------------------------------------------- rating */

static bool is_on_shared_storage(const char *path, struct arena *a)
{
    int id = mount_id_at(AT_FDCWD, path);
    struct mount_table mounts;

    if (!mount_table_read(AT_FDCWD, "/proc/self/mountinfo", a, &mounts))
        return true;
    for (size_t i = 0; i < mounts.count; i++)
        if (mounts.entries[i].id == id)
            return mount_is_shared_storage(&mounts.entries[i]);
    return false;
}

static bool is_block_device(const char *path)
{
    struct stat s;

    return stat(path, &s) == 0 && S_ISBLK(s.st_mode);
}

/* A disk on a "Physical Disk" or an unshared "File System" allows freezing the guest: those are
 * suspended only with a reservation, and QEMU's image locks there do not reach other nodes. */
static struct suspendability disk_suspendability(virConnectPtr connection, const struct xml *disk)
{
    const char *path = xml_is(disk, "type", "volume") ? ownership_image_path(connection, disk)
                                                      : devices_disk_path(disk);
    bool is_shared = is_on_shared_storage(path, disk->arena);

    if (!is_shared &&
        (file_is_on_claimed_mount(path, disk->arena) || path_is_on_locked_disk(path, disk->arena)))
        return (struct suspendability){SUSPEND_BY_DEFAULT, NULL};
    if ((is_shared || is_block_device(path)) &&
        !list_has("none,directsync,writethrough", xml_get(xml_find(disk, "driver"), "cache")))
        return (struct suspendability){
            SUSPEND_NEVER,
            "the node caches writes to a shared disk of the guest (use cache='none')"};
    return (struct suspendability){SUSPEND_ON_REQUEST,
                                   "the guest would keep its disks locked, and delay a failover"};
}

static struct suspendability device_suspendability(virConnectPtr connection,
                                                   const struct xml *device)
{
    bool writes = xml_find(device, "source") != NULL && xml_find(device, "readonly") == NULL;

    if (strcmp(device->name, "hostdev") == 0 ||
        list_has("hostdev,vdpa,vhostvdpa,vhostuser,nvme", xml_get(device, "type")))
        return (struct suspendability){
            SUSPEND_NEVER, "a device of the guest would keep working while QEMU is frozen"};
    if (writes && strcmp(device->name, "disk") == 0)
        return disk_suspendability(connection, device);
    if (writes && strcmp(device->name, "filesystem") == 0)
        return (struct suspendability){
            SUSPEND_ON_REQUEST,
            "the guest may have locks and unwritten data in a directory of the node"};
    return (struct suspendability){SUSPEND_BY_DEFAULT, NULL};
}

struct suspendability devices_get_suspendability(virConnectPtr connection, const struct xml *live)
{
    const struct xml *devices = xml_find(live, "devices");
    struct suspendability lowest = {SUSPEND_BY_DEFAULT, NULL};

    if (xml_find(live, "qemu:commandline") != NULL)
        lowest = (struct suspendability){SUSPEND_ON_REQUEST,
                                         "the guest's QEMU arguments may name further disks"};
    for (const struct xml *e = devices != NULL ? devices->children : NULL; e != NULL; e = e->next) {
        struct suspendability s = device_suspendability(connection, e);

        if (s.rating < lowest.rating)
            lowest = s;
    }
    return lowest;
}

/* -------------------------------------------------------------------- cgroup */

/* Get the cgroup that was made for the guest, from the cgroup `own` of its main thread; NULL: none.
 * libvirt names it in one way with systemd, and in another without. */
static const char *cgroup_of_guest(const char *own, struct arena *a)
{
    static const char *const names[] = {OWN_CGROUP, "/machine-qemu\\x2d", ".libvirt-qemu"};

    for (size_t i = 0; i < COUNT(names); i++) {
        const char *at = strstr(own, names[i]);

        if (at != NULL)
            return arena_strndup(a, own, (size_t)(strchrnul(at + 1, '/') - own));
    }
    return NULL;
}

/* Move QEMU out of libvirtd's cgroup, where it is if cgroup_controllers is empty. Also remove empty
 * guest cgroups; if another driver has just made one, its next check recreates it. */
static const char *move_to_own_cgroup(const char *own, pid_t pid, struct arena *a)
{
    const char *path = arena_printf(a, "%s" OWN_CGROUP "%d", own, (int)pid);
    glob_t former;

    if (glob(arena_printf(a, "%s" OWN_CGROUP "*", own), GLOB_NOESCAPE, NULL, &former) == 0) {
        for (size_t i = 0; i < former.gl_pathc; i++)
            cgroup_remove(former.gl_pathv[i]);
        globfree(&former);
    }
    if (cgroup_make(path) && cgroup_write(path, "cgroup.procs", arena_printf(a, "%d", (int)pid)))
        return path;
    return NULL;
}

static const char *ensure_guest_cgroup(pid_t pid, struct arena *a)
{
    char *top = cgroup_mount_point(), *below = cgroup_path_of(pid);
    const char *path = NULL;

    if (top != NULL && below != NULL && strstr(below, "/..") == NULL) {
        const char *own = arena_printf(a, "%s%s", top, strcmp(below, "/") != 0 ? below : "");

        if ((path = cgroup_of_guest(own, a)) == NULL)
            path = move_to_own_cgroup(own, pid, a);
    }
    free(top);
    free(below);
    return path;
}

static bool record_guest_cgroup(const struct guest *g)
{
    struct driver *d = g->driver;
    pid_t pid = g->qemu.hold.process.pid;
    struct hold hold;

    if (holds_find(d->holds, HOLD_CGROUP, &hold) && !cgroup_lacks(hold.path, pid))
        return true;
    holds_drop(d->holds, HOLD_CGROUP);
    const char *path = ensure_guest_cgroup(pid, &d->call);
    memset(&hold, 0, sizeof hold);
    hold.kind = HOLD_CGROUP;
    /* Without cgroup.kill, the guardian process could wait forever for the cgroup to empty. */
    return path != NULL && access(arena_printf(&d->call, "%s/cgroup.kill", path), W_OK) == 0 &&
           snprintf(hold.path, sizeof hold.path, "%s", path) < (int)sizeof hold.path &&
           holds_add(d->holds, &hold);
}

void guest_report_suspendable(const struct guest *g, struct suspendability devices)
{
    if (devices.rating != SUSPEND_NEVER && !record_guest_cgroup(g))
        driver_report_suspendable(SUSPEND_NEVER, "the guest is not in a cgroup v2 hierarchy");
    else
        driver_report_suspendable(devices.rating, devices.why);
}

void guest_release_cgroup(const struct guest *g)
{
    struct hold hold;

    if (!qemu_has_exited(&g->qemu, 0) || !holds_find(g->driver->holds, HOLD_CGROUP, &hold))
        return;
    if (strstr(hold.path, OWN_CGROUP) != NULL)
        cgroup_remove(hold.path);
    /* Do not have the guardian kill the cgroup: libvirt stops helpers such as swtpm gracefully. */
    holds_drop(g->driver->holds, HOLD_CGROUP);
}
