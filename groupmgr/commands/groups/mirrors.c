#include "groupmgr/commands/groups/mirrors.h"

#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/mirror_defaults.h"
#include "groupmgr/state/nodes/tiebreaker.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/mirror.h"
#include "groupmgr/state/resources/sets.h"

/* A mirror's properties after a command: `given` overrides those of `resource`. Either may be
 * null. */
struct settings_after {
    const struct resource *resource;
    const struct property_list *given;
};

static const struct property *find_property(struct settings_after s, const char *name)
{
    for (unsigned i = 0; s.given != nullptr && i < s.given->count; i++)
        if (s.given->items[i].name != nullptr && name_equal(s.given->items[i].name, name))
            return &s.given->items[i];
    for (unsigned i = 0; s.resource != nullptr && i < s.resource->property_count; i++)
        if (name_equal(s.resource->properties[i].name, name))
            return &s.resource->properties[i];
    return nullptr;
}

static uint32_t get_number(struct settings_after s, const char *name, uint32_t otherwise)
{
    const struct property *p = find_property(s, name);

    return p != nullptr && p->type == PROPERTY_DWORD ? p->dword : otherwise;
}

/* Get the item of Disks that follows `item`, or the first one; null is the end. */
static const char *next_disk(struct settings_after s, const char *item)
{
    const struct property *p = find_property(s, "Disks");

    if (p == nullptr || p->type == PROPERTY_DWORD || p->text == nullptr)
        return nullptr;
    const char *next = item != nullptr ? item + strlen(item) + 1 : p->text;

    return next < p->text + p->text_len ? next : nullptr;
}

/* Get an item of the Disks of `a` on whose node `b` has a disk, too; null: none. */
static const char *find_disk_on_shared_node(struct settings_after a, struct settings_after b)
{
    for (const char *one = nullptr; (one = next_disk(a, one)) != nullptr;)
        for (const char *other = nullptr; (other = next_disk(b, other)) != nullptr;)
            if (strncasecmp(one, other, strcspn(one, ":") + 1) == 0)
                return one;
    return nullptr;
}

static uint32_t check_against_mirror(struct settings_after own, const struct resource *mirror,
                                     struct reply *reply)
{
    static const struct {
        const char *name;
        uint32_t otherwise;
    } numbers[] = {{"Minor", MIRROR_DEFAULT_MINOR}, {"Port", MIRROR_DEFAULT_PORT}};
    const struct settings_after other = {.resource = mirror};
    const char *disk = find_disk_on_shared_node(own, other);

    for (size_t i = 0; disk != nullptr && i < COUNT(numbers); i++) {
        uint32_t number = get_number(own, numbers[i].name, numbers[i].otherwise);

        if (number == get_number(other, numbers[i].name, numbers[i].otherwise))
            return refuse(reply, ERROR_INVALID_PARAMETER,
                          "the mirror %s has %s=%u on %.*s already: choose another %s",
                          mirror->name, numbers[i].name, number, (int)strcspn(disk, ":"), disk,
                          numbers[i].name);
    }
    return 0;
}

uint32_t mirror_settings_check(const struct cluster *c, const struct resource *r,
                               const struct property_list *given, struct reply *reply)
{
    uint32_t code = 0;

    if (r == nullptr && c->node_count == 2 && cluster_tiebreaker(c) == nullptr)
        return refuse(reply, ERROR_INVALID_STATE,
                      MIRROR_NEEDS_WITNESS ": add one with `holdfast cluster witness`");
    for (const struct group *set = nullptr; (set = cluster_next_set(c, set)) != nullptr;)
        for (unsigned i = 0; code == 0 && i < set->resource_count; i++)
            if (set->resources[i] != r && resource_is_mirror(set->resources[i]))
                code = check_against_mirror((struct settings_after){r, given}, set->resources[i],
                                            reply);
    return code;
}
