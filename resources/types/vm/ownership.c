#include "resources/types/vm/ownership.h"

#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "resources/driver/driver.h"
#include "resources/types/vm/definition.h"

static struct xml *find_dac_label(const struct xml *e)
{
    struct xml *label = xml_find(e, "seclabel");

    while (label != NULL && !xml_is(label, "model", "dac"))
        label = xml_next(label);
    return label;
}

static const char *default_dac_label(virConnectPtr connection, struct arena *a)
{
    const struct xml *host = definition_parse(virConnectGetCapabilities(connection), a);

    for (const struct xml *e = xml_find(host, "host/secmodel"); e != NULL; e = xml_next(e))
        if (strcmp(xml_text(xml_find(e, "model")), "dac") == 0)
            return xml_text(xml_find(e, "baselabel"));
    return "";
}

/* A DAC security label is USER:GROUP, each a name or a number. */
struct ownership get_domain_uid_and_gid(virConnectPtr connection, const struct xml *domain)
{
    const struct xml *own = find_dac_label(domain);
    struct passwd account, *found = NULL;
    const char *label, *colon;
    char buffer[4096];

    if (xml_is(own, "relabel", "no") || xml_is(own, "type", "none"))
        return (struct ownership){0};
    label = xml_is(own, "type", "static") ? xml_text(xml_find(own, "label"))
                                          : default_dac_label(connection, domain->arena);
    colon = strchr(label, ':');
    if (colon == NULL)
        return (struct ownership){0};
    if (label[0] != '+')
        getpwnam_r(arena_strndup(domain->arena, label, (size_t)(colon - label)), &account, buffer,
                   sizeof buffer, &found);
    return (struct ownership){found != NULL ? found->pw_uid : (uid_t)strtoul(label, NULL, 10),
                              colon[1] == '+' ? (gid_t)strtoul(colon + 1, NULL, 10) : (gid_t)-1};
}

static const char *volume_path(virConnectPtr connection, const struct xml *source)
{
    virStoragePoolPtr pool = virStoragePoolLookupByName(connection, xml_get(source, "pool"));
    virStorageVolPtr volume =
        pool != NULL ? virStorageVolLookupByName(pool, xml_get(source, "volume")) : NULL;
    char *found = volume != NULL ? virStorageVolGetPath(volume) : NULL;
    const char *path = found != NULL ? arena_printf(source->arena, "%s", found) : "";

    free(found);
    if (volume != NULL)
        virStorageVolFree(volume);
    if (pool != NULL)
        virStoragePoolFree(pool);
    return path;
}

const char *ownership_image_path(virConnectPtr connection, const struct xml *disk)
{
    const struct xml *source = xml_find(disk, "source");

    if (source == NULL || xml_is(disk, "device", "cdrom") || xml_find(disk, "readonly") != NULL ||
        xml_find(disk, "shareable") != NULL || xml_find(disk, "transient") != NULL)
        return "";
    return xml_is(disk, "type", "volume") ? volume_path(connection, source)
                                          : xml_get(source, "file");
}

bool ownership_relabel_is_off(const struct xml *disk)
{
    return xml_is(find_dac_label(xml_find(disk, "source")), "relabel", "no");
}

bool ownership_grant_write(const struct ownership *o, const char *path)
{
    /* Not stat(): to get the file's times, NFS first writes all of its dirty pages. */
    const unsigned mask = STATX_TYPE | STATX_MODE | STATX_UID | STATX_GID;
    struct statx x;
    struct stat s;

    if (o->user == 0 || statx(AT_FDCWD, path, 0, mask, &x) != 0 || !S_ISREG(x.stx_mode))
        return false;
    if (x.stx_uid == o->user || (x.stx_mode & (x.stx_gid == o->group ? S_IWGRP : S_IWOTH)) != 0)
        return true;
    /* If the guest's user has replaced its file by a link, do not chown the link's target. */
    if (lstat(path, &s) != 0 || (S_ISLNK(s.st_mode) && s.st_uid != 0) ||
        (S_ISLNK(s.st_mode) ? chown : lchown)(path, o->user, (gid_t)-1) != 0)
        return false;
    driver_log("changed the owner of %s to the guest's user, %u", path, (unsigned)o->user);
    return true;
}

void chown_guest_images(virConnectPtr connection, const struct ownership *o, struct xml *domain)
{
    for (struct xml *disk = xml_find(domain, "devices/disk"); disk != NULL; disk = xml_next(disk)) {
        struct xml *source = xml_find(disk, "source"), *label = find_dac_label(source);

        if ((label != NULL && !ownership_relabel_is_off(disk)) ||
            !ownership_grant_write(o, ownership_image_path(connection, disk)) || label != NULL)
            continue;
        label = xml_add(source, "seclabel");
        xml_set_attribute(label, "model", "dac");
        xml_set_attribute(label, "relabel", "no");
    }
}
