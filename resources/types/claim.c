#include "resources/types/claim.h"

#include <string.h>

static const struct naming {
    const char *type, *property;
    enum claim_kind kind;
} namings[] = {
    {"File System", "Device", CLAIM_DISK},
    {"ocf:heartbeat:Filesystem", "device", CLAIM_DISK},
    {"IP Address", "Address", CLAIM_ADDRESS},
    {"ocf:heartbeat:IPaddr2", "ip", CLAIM_ADDRESS},
    {"Virtual Machine", "Domain", CLAIM_GUEST},
    {"ocf:heartbeat:VirtualDomain", "config", CLAIM_GUEST},
    {"Generic Service", "ServiceName", CLAIM_UNIT},
};

static const struct naming *naming_of(const char *type)
{
    for (size_t i = 0; i < sizeof namings / sizeof namings[0]; i++)
        if (strcmp(namings[i].type, type) == 0)
            return &namings[i];
    return NULL;
}

const char *claim_property(const char *type)
{
    const struct naming *n = naming_of(type);

    return n != NULL ? n->property : NULL;
}

/* A file server may be mounted anywhere, and the length of a prefix is no part of an address. */
struct claim claim_of(const char *type, const char *text)
{
    const struct naming *n = naming_of(type);

    if (n == NULL ||
        (n->kind == CLAIM_DISK && strncmp(text, "/dev/", 5) != 0 && strchr(text, '=') == NULL))
        return (struct claim){.name = ""};
    return (struct claim){n->kind, text,
                          n->kind == CLAIM_ADDRESS ? strcspn(text, "/") : strlen(text)};
}

int claim_compare(const struct claim *a, const struct claim *b)
{
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    if (a->len != b->len)
        return a->len < b->len ? -1 : 1;
    return memcmp(a->name, b->name, a->len);
}

const char *claim_warning(struct arena *a, const struct claim *claim, const char *resource,
                          const char *group)
{
    return arena_printf(
        a, "resource %s of group %s has %.*s, too: the two may run on two nodes at once", resource,
        group, (int)claim->len, claim->name);
}
