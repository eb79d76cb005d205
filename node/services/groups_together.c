#include "node/services/groups_together.h"

#include "base/text.h"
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

const char *resource_floating_address(const struct resource *r)
{
    if (name_equal(r->type, ADDRESS_TYPE))
        return resource_text_property(r, "Address");
    return name_equal(r->type, "ocf:heartbeat:IPaddr2") ? resource_text_property(r, "ip") : NULL;
}

void write_texts_of_resources(const struct groups_together *all, const char *key,
                              const char *(*text_of)(const struct resource *), struct sink *s)
{
    sink_kv_array_begin(s, key);
    for (unsigned i = 0; i < all->count; i++) {
        for (unsigned k = 0; k < all->items[i]->resource_count; k++) {
            const char *text = text_of(all->items[i]->resources[k]);

            if (text != NULL && text[0] != '\0')
                sink_str(s, text);
        }
    }
    sink_end(s);
}
