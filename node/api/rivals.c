/* Warns of a resource that names the same disk, address, guest or unit as one of another group.
 * The two groups may be on two nodes, and a node finds only what runs on itself.
 *
 * This is no refusal: each group may be bound to a node with a disk or a unit of its own. */
#include <string.h>

#include "base/text.h"
#include "node/api/build.h"
#include "node/api/private.h"
#include "node/replica.h"

enum thing { DISK, ADDRESS, GUEST, UNIT };

/* The property by which a type names its thing. */
static const struct naming {
    const char *type, *property;
    enum thing thing;
} namings[] = {
    {"File System", "Device", DISK},          {"ocf:heartbeat:Filesystem", "device", DISK},
    {"IP Address", "Address", ADDRESS},       {"ocf:heartbeat:IPaddr2", "ip", ADDRESS},
    {"Virtual Machine", "Domain", GUEST},     {"ocf:heartbeat:VirtualDomain", "config", GUEST},
    {"Generic Service", "ServiceName", UNIT},
};

static const struct naming *naming_of(const char *type)
{
    for (size_t i = 0; i < sizeof namings / sizeof namings[0]; i++)
        if (strcmp(namings[i].type, type) == 0)
            return &namings[i];
    return NULL;
}

/* Get how many bytes of `p` name a thing that only one node may have; 0: none. A file server may be
 * mounted anywhere, and the length of a prefix is no part of an address. */
static size_t name_len(enum thing thing, const struct property *p)
{
    if (p == NULL || p->type != PROPERTY_SZ || p->text_len == 0)
        return 0;
    if (thing == DISK && strncmp(p->text, "/dev/", 5) != 0 && strchr(p->text, '=') == NULL)
        return 0;
    return thing == ADDRESS ? strcspn(p->text, "/") : strlen(p->text);
}

static bool names(const struct resource *r, enum thing thing, const char *name, size_t len)
{
    const struct naming *n = naming_of(r->type);

    for (unsigned i = 0; n != NULL && n->thing == thing && i < r->property_count; i++) {
        const struct property *p = &r->properties[i];

        if (name_equal(p->name, n->property))
            return name_len(thing, p) == len && memcmp(p->text, name, len) == 0;
    }
    return false;
}

void build_warn_of_rival(struct building *b, const struct resource *r)
{
    const struct cluster *c = replica_cluster(b->api->config.replica);
    const struct naming *n = naming_of(r != NULL ? r->type : b->cmd.settings.type);
    const struct property *given = n != NULL ? build_given(b, n->property) : NULL;
    size_t len = given != NULL ? name_len(n->thing, given) : 0;
    const struct group *own;

    if (len == 0)
        return;
    own = r != NULL ? r->group : cluster_group_by_name(c, b->cmd.settings.group);
    for (const struct group *g = cluster_next_group(c, NULL); g != NULL;
         g = cluster_next_group(c, g)) {
        for (unsigned i = 0; g != own && i < g->resource_count; i++) {
            if (!names(g->resources[i], n->thing, given->text, len))
                continue;
            build_warn(b, arena_printf(&b->arena,
                                       "resource %s of group %s has %.*s, too: the two may run on "
                                       "two nodes at once",
                                       g->resources[i]->name, g->name, (int)len, given->text));
            return;
        }
    }
}
