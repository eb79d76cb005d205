#include "node/checks/guest_paths.h"

#include "base/format/xml.h"
#include "groupmgr/state/resources/double_run.h"
#include "groupmgr/state/snapshot/state_paths.h"

#define LIBVIRT_DIR "/var/lib/libvirt/qemu/"

struct list {
    const struct guest_path *first;
    struct arena *arena;
    bool is_live; /* The XML is that of the running guest. */
};

bool path_uses_conflict(enum path_use a, enum path_use b)
{
    return a > b ? path_uses_conflict(b, a)
                 : a == PATH_WRITTEN || (a == PATH_SHARED && b == PATH_BACKING);
}

static void add_path(struct list *l, const char *name, enum path_use use)
{
    if (name[0] == '\0')
        return;
    for (const struct guest_path *p = l->first; l->is_live && p != nullptr; p = p->next)
        if (p->use == use && strcmp(p->name, name) == 0)
            return;
    struct guest_path *path = arena_alloc(l->arena, sizeof *path);

    *path = (struct guest_path){arena_strdup(l->arena, name), use, l->is_live, l->first};
    l->first = path;
}

/* Each host gives a name, since two guests may list other monitors of one Ceph cluster. Only NBD
 * commonly serves another disk on each port. */
static void add_network_disk(struct list *l, const struct xml *source, enum path_use use)
{
    const struct xml *host = xml_find(source, "host");

    do {
        bool has_port = xml_is(source, "protocol", "nbd") && !xml_is(host, "port", "") &&
                        !xml_is(host, "port", "10809");

        add_path(l,
                 arena_printf(source->arena, "%.16s://%s%s%s%s/%.1024s",
                              xml_get(source, "protocol"), xml_get(host, "name"),
                              xml_get(host, "socket"), has_port ? ":" : "",
                              has_port ? xml_get(host, "port") : "", xml_get(source, "name")),
                 use);
    } while (host != nullptr && (host = xml_next(host)) != nullptr);
}

/* `e` is a <disk>, or another element that has a <source> in the same syntax. */
static void add_storage(struct list *l, const struct xml *e, enum path_use use)
{
    const struct xml *source = xml_find(e, "source");

    if (source == nullptr)
        return;
    add_path(l, xml_get(source, "file"), use);
    add_path(l, xml_get(source, "dev"), use);
    add_path(l, xml_get(source, "path"), use); /* The socket of a vhost-user disk. */
    if (!xml_is(source, "volume", ""))
        add_path(l,
                 arena_printf(e->arena, "volume %s/%s", xml_get(source, "pool"),
                              xml_get(source, "volume")),
                 use);
    /* Nobody writes to an RBD snapshot. */
    if (!xml_is(source, "protocol", "") && xml_find(source, "snapshot") == nullptr)
        add_network_disk(l, source, use);
    add_storage(l, xml_find(source, "dataStore"), use);
    add_storage(l, xml_find(e, "backingStore"), PATH_BACKING);
}

static enum path_use use_of_disk(const struct xml *disk)
{
    if (xml_find(disk, "readonly") != nullptr || xml_is(disk, "device", "cdrom"))
        return PATH_READ;
    if (xml_find(disk, "transient") != nullptr)
        return PATH_BACKING;
    return xml_find(disk, "shareable") != nullptr ? PATH_SHARED : PATH_WRITTEN;
}

/* If the definition names no file, libvirt chooses one, and a copy of its XML then names that. */
static void add_uefi_variables(struct list *l, const struct xml *os, const char *guest)
{
    const struct guest_path *before = l->first;

    add_path(l, xml_text(xml_find(os, "nvram")), PATH_WRITTEN);
    add_storage(l, xml_find(os, "nvram"), PATH_WRITTEN);
    add_path(l, xml_get(xml_find(os, "varstore"), "path"), PATH_WRITTEN);
    if (xml_is(xml_find(os, "loader"), "readonly", "no")) /* The loader has the variables. */
        add_path(l, xml_text(xml_find(os, "loader")), PATH_WRITTEN);
    if (l->first != before || l->is_live ||
        (!xml_is(os, "firmware", "efi") && xml_find(os, "loader") == nullptr))
        return;
    add_path(l, arena_printf(os->arena, LIBVIRT_DIR "nvram/%s_VARS.fd", guest), PATH_WRITTEN);
    add_path(l, arena_printf(os->arena, LIBVIRT_DIR "nvram/%s_VARS.qcow2", guest), PATH_WRITTEN);
    add_path(l, arena_printf(os->arena, LIBVIRT_DIR "nvram/%s_VARS.raw", guest), PATH_WRITTEN);
    add_path(l, arena_printf(os->arena, LIBVIRT_DIR "varstore/%s.json", guest), PATH_WRITTEN);
}

/* Put the paths of `xml` before those of `l`. */
static const struct guest_path *read_paths(struct list l, const char *xml)
{
    [[gnu::cleanup(arena_release)]] struct arena tree = {};
    const struct xml *domain = xml_parse(xml, &tree, nullptr);

    add_uefi_variables(&l, xml_find(domain, "os"), xml_text(xml_find(domain, "name")));
    /* The default directory of a TPM is named after the UUID, which is unique. */
    for (const struct xml *e = xml_find(domain, "devices/tpm"); e != nullptr; e = xml_next(e))
        if (xml_is(xml_find(e, "backend"), "type", "emulator"))
            add_path(&l, xml_get(xml_find(e, "backend/source"), "path"), PATH_WRITTEN);
    for (const struct xml *e = xml_find(domain, "devices/disk"); e != nullptr; e = xml_next(e))
        add_storage(&l, e, use_of_disk(e));
    for (const struct xml *e = xml_find(domain, "devices/memory"); e != nullptr; e = xml_next(e))
        if (xml_find(e, "target/readonly") == nullptr && !xml_is(e, "access", "private"))
            add_path(&l, xml_text(xml_find(e, "source/path")), PATH_WRITTEN);
    add_path(&l, xml_text(xml_find(domain, "devices/pstore/path")), PATH_WRITTEN);
    return l.first;
}

const struct guest_path *guest_paths_read(const char *xml, struct arena *a)
{
    return read_paths((struct list){.arena = a}, xml);
}

/* Return whether the guest may still have, or may resume with, the storage of its last run. */
static bool keeps_storage_open(const struct resource *r)
{
    if (r->state == RESOURCE_ONLINE_PENDING && r->group->operation.kind == OPERATION_MOVE)
        return true;
    return r->state == RESOURCE_ONLINE || r->state == RESOURCE_OFFLINE_PENDING || r->continues ||
           resource_may_still_run(r) || resource_guest_files(r) == GUEST_FILES_SAVED;
}

const struct guest_path *guest_paths_of(const struct resource *r)
{
    const struct held_guest *h = r != nullptr ? resource_held_guest(r) : nullptr;

    if (h == nullptr)
        return nullptr;
    struct guest_path_cache *cache = (struct guest_path_cache *)&h->path_cache;

    if (cache->version != held_guest_newest(h)->number) {
        arena_release(&cache->arena);
        cache->version = held_guest_newest(h)->number;
        cache->first = guest_paths_read(held_guest_newest(h)->xml, &cache->arena);
        if (h->storage != nullptr)
            cache->first = read_paths((struct list){cache->first, &cache->arena, true}, h->storage);
    }
    const struct guest_path *first = cache->first;

    while (first != nullptr && first->is_only_open && !keeps_storage_open(r))
        first = first->next;
    return first;
}
