#include "node/api/misgivings.h"

#include <string.h>

#include "base/text.h"
#include "node/api/build.h"
#include "node/stop_times.h"
#include "resources/types/types.h"

/* ------------------------------------------------------------------- rivals */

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

/* Tell of a resource of another group than `own` that names the same disk, address, guest or unit.
 * The two groups may be on two nodes, and a node finds only what runs on itself. This is no
 * refusal: each group may be bound to a node with a disk or a unit of its own. */
static const char *rival(const struct cluster *c, const struct command *cmd, const char *type,
                         const struct group *own, struct arena *a)
{
    const struct naming *n = naming_of(type);
    const struct property *given = n != NULL ? build_given_in(cmd, n->property) : NULL;
    size_t len = given != NULL ? name_len(n->thing, given) : 0;
    const struct group *g = NULL;

    while (len > 0 && (g = cluster_next_group(c, g)) != NULL)
        for (unsigned i = 0; g != own && i < g->resource_count; i++)
            if (names(g->resources[i], n->thing, given->text, len))
                return arena_printf(a,
                                    "resource %s of group %s has %.*s, too: the two may run on "
                                    "two nodes at once",
                                    g->resources[i]->name, g->name, (int)len, given->text);
    return NULL;
}

/* ------------------------------------------------------------------- faults */

/* A resource may get its required properties one by one, so their lack is no fault of a call. */
static const char *wrong_value(const struct command *cmd, const struct type *t,
                               const struct resource *r, struct arena *a)
{
    char lack[NAME_BYTES_MAX];

    if (t == NULL || t->fault == NULL || cmd->settings.properties.count == 0)
        return NULL;
    const struct value after = properties_map(&cmd->settings.properties, r, a);
    const char *fault =
        type_check_required(t, &after, lack, sizeof lack) == 0 ? t->fault(t, &after, a) : NULL;
    return fault != NULL ? arena_printf(a, "it cannot come online: %s", fault) : NULL;
}

const char *misgiving_of_settings(const struct cluster *c, const struct command *cmd,
                                  struct arena *a)
{
    bool is_new = cmd->kind == COMMAND_RESOURCE_CREATE;
    const struct resource *r = is_new ? NULL : cluster_resource_by_name(c, cmd->name);

    if (!is_new && r == NULL)
        return NULL;
    const char *type = is_new ? cmd->settings.type : r->type;
    const char *wrong = wrong_value(cmd, type_find(type), r, a);
    if (wrong != NULL)
        return wrong;
    return rival(c, cmd, type, is_new ? cluster_group_by_name(c, cmd->settings.group) : r->group,
                 a);
}

const char *misgiving_of_start(const struct resource *r, struct arena *a)
{
    const struct type *t = type_find(r->type);
    char lack[NAME_BYTES_MAX];

    if (t == NULL)
        return NULL;
    const struct value properties = properties_map(NULL, r, a);
    if (type_check_required(t, &properties, lack, sizeof lack) != 0)
        return arena_printf(a, "%s", lack);
    return t->fault != NULL ? t->fault(t, &properties, a) : NULL;
}
