#include "groupmgr/state/placement/groups_together.h"

#include "groupmgr/state/placement/group_dependencies.h"

static void add_group_once(struct groups_together *all, const struct group *g)
{
    for (unsigned i = 0; i < all->count; i++)
        if (all->items[i] == g)
            return;
    if (all->count < GROUPS_TOGETHER_MAX)
        all->items[all->count++] = g;
}

struct groups_together find_groups_together(const struct group *g)
{
    struct groups_together all = {{g}, 1};

    for (unsigned next = 0; next < all.count; next++) {
        struct group_walk walk = {.from = all.items[next]};

        for (const struct group *provider; (provider = group_next_provider(&walk)) != NULL;)
            if (group_dependency_kind(walk.dependency) == GROUP_DEPENDENCY_SAME_NODE)
                add_group_once(&all, provider);
    }
    return all;
}

const char *resource_mount_point(const struct resource *r)
{
    if (!name_equal(r->type, "File System") && !name_equal(r->type, "ocf:heartbeat:Filesystem"))
        return NULL;
    for (unsigned i = 0; i < r->property_count; i++)
        if (name_equal(r->properties[i].name, "Directory") && r->properties[i].type == PROPERTY_SZ)
            return r->properties[i].text;
    return NULL;
}
