#include "resources/types/vm/checks/prerequisites.h"

#include <errno.h>
#include <glob.h>
#include <net/if.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/array.h"
#include "base/error.h"
#include "base/file.h"
#include "resources/types/vm/record/devices.h"

bool report_if_file_missing(const struct driver *d, const char *what, const char *path, int mode)
{
    int error = path[0] != '/' || access(path, mode) == 0 ? 0 : errno;

    /* Accept EACCES: with NFS root_squash, the guest's user may see files that root cannot. */
    if (error == 0 || (error == EACCES && mode == F_OK) || driver_provider_may_create(d, path))
        return false;
    driver_set_answer(DRIVER_NOT_HERE, error_from_errno(error), "cannot use %s %s: %s", what, path,
                      strerror(error));
    return true;
}

/* A failed lookup proves nothing if libvirtd has gone meanwhile. */
static bool report_missing(const struct guest *g, const char *kind, const char *name,
                           const char *fault)
{
    if (driver_provider_may_create(g->driver, NULL) || virConnectIsAlive(g->connection) != 1)
        return false;
    driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_FOUND, "the guest's %s %s is %s", kind, name,
                      fault);
    return true;
}

/* ---------------------------------------------------------------------- files */

static const struct named_file {
    const char *element, *type; /* `type` NULL: the element may have any. */
    const char *child;          /* The child that has the path; NULL: the element itself. */
    const char *attribute;      /* NULL: the path is the text. */
    const char *what;
} named_files[] = {
    {"devices/emulator", NULL, NULL, NULL, "the guest's file"},
    {"os/loader", NULL, NULL, NULL, "the guest's firmware"},
    {"os/kernel", NULL, NULL, NULL, "the guest's file"},
    {"os/initrd", NULL, NULL, NULL, "the guest's file"},
    {"os/dtb", NULL, NULL, NULL, "the guest's file"},
    {"devices/filesystem", NULL, "source", "dir", "the guest's shared directory"},
    {"devices/filesystem", NULL, "binary", "path", "the guest's file"},
    {"devices/interface", NULL, "script", "path", "the guest's file"},
    {"devices/interface", NULL, "rom", "file", "the guest's file"},
    {"devices/hostdev", NULL, "rom", "file", "the guest's file"},
    {"devices/serial", "dev", "source", "path", "the guest's host device"},
    {"devices/parallel", "dev", "source", "path", "the guest's host device"},
    {"devices/input", "evdev", "source", "dev", "the guest's host device"},
    {"devices/input", "passthrough", "source", "evdev", "the guest's host device"},
    {"devices/rng", NULL, "backend", NULL, "the guest's host device"},
    {"devices/tpm", NULL, "backend/device", "path", "the guest's host device"},
};

static bool lacks_named_file(const struct driver *d, const struct xml *domain,
                             const struct named_file *n)
{
    for (const struct xml *e = xml_find(domain, n->element); e != NULL; e = xml_next(e)) {
        const struct xml *at = n->child != NULL ? xml_find(e, n->child) : e;
        const char *path = n->attribute != NULL ? xml_get(at, n->attribute) : xml_text(at);

        if ((n->type == NULL || xml_is(e, "type", n->type)) &&
            report_if_file_missing(d, n->what, path, F_OK))
            return true;
    }
    return false;
}

/* ---------------------------------------------------------------------- disks */

static bool pool_is_provided(const struct guest *g, virStoragePoolPtr pool)
{
    char *text = virStoragePoolGetXMLDesc(pool, 0);
    const struct xml *tree = text != NULL ? xml_parse(text, &g->driver->call, NULL) : NULL;
    const char *path = xml_text(xml_find(tree, "target/path"));

    free(text);
    return path[0] == '/' && driver_provider_may_create(g->driver, path);
}

/* A start does not refresh the pool either, so a volume that is not listed would fail it. */
static bool lacks_volume_in_pool(const struct guest *g, virStoragePoolPtr pool, const char *name)
{
    virStorageVolPtr volume = virStorageVolLookupByName(pool, name);

    if (volume == NULL)
        return !pool_is_provided(g, pool) &&
               report_missing(g, "volume", name,
                              arena_printf(&g->driver->call,
                                           "not listed in the pool %s; if it exists, run "
                                           "virsh pool-refresh",
                                           virStoragePoolGetName(pool)));
    char *path = virStorageVolGetPath(volume);
    bool lacks = path != NULL && report_if_file_missing(g->driver, "the guest's disk", path, F_OK);

    free(path);
    virStorageVolFree(volume);
    return lacks;
}

static bool lacks_volume(const struct guest *g, const struct xml *source)
{
    const char *name = xml_get(source, "pool");
    virStoragePoolPtr pool = virStoragePoolLookupByName(g->connection, name);

    if (pool == NULL)
        return report_missing(g, "storage pool", name, "missing");
    bool lacks =
        virStoragePoolIsActive(pool) == 0
            ? !pool_is_provided(g, pool) && report_missing(g, "storage pool", name, "not started")
            : lacks_volume_in_pool(g, pool, xml_get(source, "volume"));

    virStoragePoolFree(pool);
    return lacks;
}

/* A start leaves a CD drive empty if its image file is missing. */
static bool lacks_disk(const struct guest *g, const struct xml *disk)
{
    if (xml_is(xml_find(disk, "source"), "startupPolicy", "optional") ||
        (xml_is(disk, "device", "cdrom") && !xml_is(disk, "type", "volume")))
        return false;
    for (const struct xml *e = disk; xml_find(e, "source") != NULL; e = xml_find(e, "backingStore"))
        if (xml_is(e, "type", "volume")
                ? lacks_volume(g, xml_find(e, "source"))
                : report_if_file_missing(g->driver, "the guest's disk", devices_disk_path(e), F_OK))
            return true;
    return false;
}

/* --------------------------------------------------------------- host devices */

static unsigned number_in(const struct xml *e, const char *attribute)
{
    return (unsigned)strtoul(xml_get(e, attribute), NULL, 0);
}

static bool lacks_pci_device(const struct guest *g, const struct xml *address)
{
    struct arena *a = &g->driver->call;
    const char *name = arena_printf(a, "%04x:%02x:%02x.%x", number_in(address, "domain"),
                                    number_in(address, "bus"), number_in(address, "slot"),
                                    number_in(address, "function"));

    return address != NULL && access(arena_printf(a, "/sys/bus/pci/devices/%s", name), F_OK) != 0 &&
           report_missing(g, "PCI device", name, "missing");
}

static bool usb_device_has_id(const char *device, const char *file, unsigned id, struct arena *a)
{
    char text[8];

    return file_read_prefix(arena_printf(a, "%s/%s", device, file), text, sizeof text) > 0 &&
           strtoul(text, NULL, 16) == id;
}

static bool lacks_usb_device(const struct guest *g, const struct xml *source)
{
    struct arena *a = &g->driver->call;
    const struct xml *address = xml_find(source, "address");
    unsigned vendor = number_in(xml_find(source, "vendor"), "id"),
             product = number_in(xml_find(source, "product"), "id");
    bool is_present = false;
    glob_t found = {0};

    if (vendor == 0)
        return number_in(address, "device") != 0 &&
               report_if_file_missing(g->driver, "the guest's USB device",
                                      arena_printf(a, "/dev/bus/usb/%03u/%03u",
                                                   number_in(address, "bus"),
                                                   number_in(address, "device")),
                                      F_OK);
    glob("/sys/bus/usb/devices/*", GLOB_NOSORT, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && !is_present; i++)
        is_present = usb_device_has_id(found.gl_pathv[i], "idVendor", vendor, a) &&
                     usb_device_has_id(found.gl_pathv[i], "idProduct", product, a);
    globfree(&found);
    return !is_present && report_missing(g, "USB device",
                                         arena_printf(a, "%04x:%04x", vendor, product), "missing");
}

static bool lacks_host_device(const struct guest *g, const struct xml *device)
{
    const struct xml *source = xml_find(device, "source"), *address = xml_find(source, "address");

    if (xml_is(device, "type", "pci"))
        return lacks_pci_device(g, address);
    if (xml_is(device, "type", "usb"))
        return !xml_is(source, "startupPolicy", "optional") && lacks_usb_device(g, source);
    return xml_is(device, "type", "mdev") &&
           report_if_file_missing(
               g->driver, "the guest's mediated device",
               arena_printf(&g->driver->call, "/sys/bus/mdev/devices/%s", xml_get(address, "uuid")),
               F_OK);
}

/* ------------------------------------------------------------------- networks */

static bool lacks_link(const struct guest *g, const char *kind, const char *name)
{
    return name[0] != '\0' && if_nametoindex(name) == 0 &&
           report_missing(g, kind, name, "missing or not started");
}

/* A network that only names a bridge of the host is active even without that bridge. */
static bool lacks_network(const struct guest *g, const char *name)
{
    virNetworkPtr network = virNetworkLookupByName(g->connection, name);
    char *text = network != NULL && virNetworkIsActive(network) == 1
                     ? virNetworkGetXMLDesc(network, 0)
                     : NULL;
    const struct xml *tree = text != NULL ? xml_parse(text, &g->driver->call, NULL) : NULL;

    free(text);
    if (network != NULL)
        virNetworkFree(network);
    return tree == NULL ? report_missing(g, "network", name, "missing or not started")
                        : lacks_link(g, "bridge", xml_get(xml_find(tree, "bridge"), "name"));
}

static bool lacks_filter(const struct guest *g, const char *name)
{
    virNWFilterPtr filter = name[0] != '\0' ? virNWFilterLookupByName(g->connection, name) : NULL;

    if (filter != NULL)
        virNWFilterFree(filter);
    return name[0] != '\0' && filter == NULL &&
           report_missing(g, "network filter", name, "missing");
}

static bool lacks_interface(const struct guest *g, const struct xml *interface)
{
    const struct xml *source = xml_find(interface, "source");

    if (lacks_filter(g, xml_get(xml_find(interface, "filterref"), "filter")))
        return true;
    if (xml_is(interface, "type", "network"))
        return !xml_is(source, "network", "") && lacks_network(g, xml_get(source, "network"));
    if (xml_is(interface, "type", "bridge"))
        return lacks_link(g, "bridge", xml_get(source, "bridge"));
    if (xml_is(interface, "type", "direct"))
        return lacks_link(g, "interface", xml_get(source, "dev"));
    return xml_is(interface, "type", "hostdev") && lacks_pci_device(g, xml_find(source, "address"));
}

/* ---------------------------------------------------------------- all of them */

/* The dry run looks up the secrets of disks, but not this one. */
static bool lacks_tpm_secret(const struct guest *g, const struct xml *tpm)
{
    const char *uuid = xml_get(xml_find(tpm, "backend/encryption"), "secret");
    virSecretPtr secret = uuid[0] != '\0' ? virSecretLookupByUUIDString(g->connection, uuid) : NULL;

    if (secret != NULL)
        virSecretFree(secret);
    return uuid[0] != '\0' && secret == NULL &&
           report_missing(g, "libvirt secret", uuid, "missing");
}

bool report_if_prerequisite_missing(const struct guest *g, const struct xml *domain)
{
    static const struct {
        const char *element;
        bool (*lacks)(const struct guest *g, const struct xml *device);
    } devices[] = {{"devices/disk", lacks_disk},
                   {"devices/interface", lacks_interface},
                   {"devices/hostdev", lacks_host_device},
                   {"devices/tpm", lacks_tpm_secret}};

    for (size_t i = 0; i < COUNT(named_files); i++)
        if (lacks_named_file(g->driver, domain, &named_files[i]))
            return true;
    for (size_t i = 0; i < COUNT(devices); i++)
        for (const struct xml *e = xml_find(domain, devices[i].element); e != NULL; e = xml_next(e))
            if (devices[i].lacks(g, e))
                return true;
    return xml_is(domain, "type", "kvm") &&
           report_if_file_missing(g->driver, "the device", "/dev/kvm", F_OK);
}
