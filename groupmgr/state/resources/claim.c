#include "groupmgr/state/resources/claim.h"
#include "base/array.h"
#include "base/mount_options.h"
#include "base/text.h"

#include <arpa/inet.h>
#include <string.h>

static const struct claim_source {
    const char *type, *property;
    enum claim_kind kind;
} claim_sources[] = {
    {"File System", "Device", CLAIM_DISK},
    {"Physical Disk", "Device", CLAIM_DISK},
    {"ocf:heartbeat:Filesystem", "device", CLAIM_DISK},
    {"ocf:heartbeat:LVM-activate", "vgname", CLAIM_VOLUME_GROUP},
    {"IP Address", "Address", CLAIM_ADDRESS},
    {"ocf:heartbeat:IPaddr2", "ip", CLAIM_ADDRESS},
    {"ocf:heartbeat:IPaddr", "ip", CLAIM_ADDRESS},
    {"ocf:heartbeat:IPv6addr", "ipv6addr", CLAIM_ADDRESS},
    {"Virtual Machine", "Domain", CLAIM_GUEST},
    {"ocf:heartbeat:VirtualDomain", "config", CLAIM_GUEST},
    {"Generic Service", "ServiceName", CLAIM_UNIT},
};

static const struct claim_source *claim_source_of_type(const char *type)
{
    for (size_t i = 0; i < COUNT(claim_sources); i++)
        if (strcmp(claim_sources[i].type, type) == 0)
            return &claim_sources[i];
    return NULL;
}

const char *claim_property(const char *type)
{
    const struct claim_source *n = claim_source_of_type(type);

    return n != NULL ? n->property : NULL;
}

const char *claim_type_at(unsigned position)
{
    return position < COUNT(claim_sources) ? claim_sources[position].type : nullptr;
}

bool type_is_storage(const char *type)
{
    const struct claim_source *n = claim_source_of_type(type);

    return n != NULL && (n->kind == CLAIM_DISK || n->kind == CLAIM_VOLUME_GROUP);
}

bool type_is_virtual_machine(const char *type)
{
    return claim_source_of_type(type) != NULL && claim_source_of_type(type)->kind == CLAIM_GUEST;
}

bool claim_types_overlap(const char *type, const char *other)
{
    const struct claim_source *a = claim_source_of_type(type), *b = claim_source_of_type(other);

    return a != NULL && b != NULL ? a->kind == b->kind : strcmp(type, other) == 0;
}

/* The spellings of each scheme. The second is the directory of udev's links. */
static const char *const disk_tags[][3] = {
    {"LABEL=", "/dev/disk/by-label/", "-L "},
    {"UUID=", "/dev/disk/by-uuid/", "-U "},
    {"PARTLABEL=", "/dev/disk/by-partlabel/"},
    {"PARTUUID=", "/dev/disk/by-partuuid/"},
};

/* A disk is named by a path, label or UUID. A network share is not exclusive, so it is ignored. */
static void normalize_disk_name(struct claim *claim)
{
    const char *text = claim->name;

    for (unsigned i = 0; i < COUNT(disk_tags); i++) {
        for (unsigned k = 0; k < COUNT(disk_tags[i]); k++) {
            if (disk_tags[i][k] == NULL || !text_starts_with(text, disk_tags[i][k]))
                continue;
            claim->scheme = i + 1;
            claim->key += strlen(disk_tags[i][k]);
            claim->key_len -= strlen(disk_tags[i][k]);
            return;
        }
    }
    if (text_starts_with(text, "//") || (text[0] != '/' && strchr(text, '=') == NULL))
        claim->len = 0;
}

/* Ignore the prefix length when comparing addresses. Only IPv6 addresses have several spellings. */
static void normalize_ip_address(struct claim *claim)
{
    char text[INET6_ADDRSTRLEN] = "";
    uint8_t ipv6[sizeof claim->ipv6];

    claim->key_len = claim->len = strcspn(claim->name, "/");
    if (claim->len < sizeof text)
        memcpy(text, claim->name, claim->len);
    if (inet_pton(AF_INET6, text, ipv6) != 1)
        return;
    memcpy(claim->ipv6, ipv6, sizeof ipv6);
    claim->key_len = 0;
}

static void normalize_systemd_unit_name(struct claim *claim)
{
    const char *dot = strrchr(claim->name, '.');

    if (dot != NULL && strcmp(dot, ".service") == 0)
        claim->key_len -= strlen(dot);
}

struct claim claim_from_text(const char *type, const char *text)
{
    const struct claim_source *n = claim_source_of_type(type);
    struct claim claim = {.name = text, .len = strlen(text), .key = text, .key_len = strlen(text)};

    if (n == NULL)
        return (struct claim){.name = "", .key = ""};
    claim.kind = n->kind;
    if (n->kind == CLAIM_DISK)
        normalize_disk_name(&claim);
    else if (n->kind == CLAIM_ADDRESS)
        normalize_ip_address(&claim);
    else if (n->kind == CLAIM_UNIT)
        normalize_systemd_unit_name(&claim);
    return claim.len > 0 ? claim : (struct claim){.name = "", .key = ""};
}

int claim_compare(const struct claim *a, const struct claim *b)
{
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    if (a->scheme != b->scheme)
        return a->scheme < b->scheme ? -1 : 1;
    if (a->key_len != b->key_len)
        return a->key_len < b->key_len ? -1 : 1;
    return a->key_len > 0 ? memcmp(a->key, b->key, a->key_len)
                          : memcmp(a->ipv6, b->ipv6, sizeof a->ipv6);
}

const char *property_list_text(const struct property_list *list, const char *name)
{
    for (unsigned i = 0; i < list->count; i++) {
        const struct property *p = &list->items[i];

        if (p->name != NULL && name_equal(p->name, name))
            return p->type == PROPERTY_SZ && p->text != NULL ? p->text : "";
    }
    return "";
}

/* Holdfast's own resource types fence a disk for one node, so only OCF agents can share a disk. */
static bool disk_is_shareable(const char *type, const struct property_list *properties)
{
    static const char *const kinds[] = {"gfs",  "gfs2", "ocfs2", "vxfs",      "cvfs", "lustre",
                                        "ceph", "nfs",  "nfs4",  "glusterfs", "none", "tmpfs"};

    for (size_t i = 0; text_starts_with(type, "ocf:") && i < COUNT(kinds); i++)
        if (strcmp(property_list_text(properties, "fstype"), kinds[i]) == 0)
            return true;
    return strcmp(type, "Physical Disk") != 0 &&
           claim_from_text(type, property_list_text(properties, claim_property(type))).len == 0;
}

const char *why_resource_cannot_be_cloned(const char *type, const struct property_list *properties)
{
    const struct claim_source *n = claim_source_of_type(type);

    switch (n != NULL ? n->kind : CLAIM_UNIT) {
    case CLAIM_ADDRESS:
        return "an address can be on one node only";
    case CLAIM_GUEST:
        return "a virtual machine that runs twice corrupts its disks";
    case CLAIM_DISK:
        return disk_is_shareable(type, properties) ? NULL
                                                   : "two nodes that write to one disk corrupt it";
    case CLAIM_VOLUME_GROUP:
        return strcmp(property_list_text(properties, "activation_mode"), "shared") == 0
                   ? NULL
                   : "a volume group is exclusive without activation_mode=shared";
    case CLAIM_UNIT:
        break;
    }
    return NULL;
}

struct claim claim_of_exclusive_use(const char *type, const struct property_list *properties)
{
    const char *property = claim_property(type);
    const struct claim claim =
        claim_from_text(type, property != nullptr ? property_list_text(properties, property) : "");
    bool is_shareable = claim.kind != CLAIM_UNIT &&
                        (why_resource_cannot_be_cloned(type, properties) == nullptr ||
                         mount_options_are_bind(property_list_text(properties, "Options")));

    return is_shareable ? claim_from_text(type, "") : claim;
}

bool claim_is_global(const struct claim *claim)
{
    static const char *const unique_ids[] = {"wwn-",       "scsi-2",   "scsi-3",  "nvme-eui.",
                                             "nvme-uuid.", "dm-uuid-", "md-uuid-"};

    if (claim->kind == CLAIM_ADDRESS)
        return !text_starts_with(claim->name, "169.254.") &&
               (claim->ipv6[0] != 0xfe || (claim->ipv6[1] & 0xc0) != 0x80);
    if (claim->kind != CLAIM_DISK)
        return claim->kind == CLAIM_GUEST;
    for (size_t i = 0; i < COUNT(unique_ids); i++)
        if (text_starts_with(claim->name, "/dev/disk/by-id/") &&
            text_starts_with(claim->name + strlen("/dev/disk/by-id/"), unique_ids[i]))
            return true;
    return claim->scheme != 0 ? strstr(disk_tags[claim->scheme - 1][0], "UUID") != nullptr
                              : strstr(claim->name, "://") != nullptr;
}

const char *claim_device_path(const struct claim *claim, struct arena *a)
{
    if (claim->kind != CLAIM_DISK || claim->len == 0)
        return nullptr;
    if (claim->scheme != 0)
        return arena_printf(a, "%s%s", disk_tags[claim->scheme - 1][1], claim->key);
    return text_starts_with(claim->name, "/dev/") ? claim->name : nullptr;
}
