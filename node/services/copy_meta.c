#include "node/services/copy_meta.h"

#include "base/text.h"
#include "groupmgr/state/resources/sets.h"

const char *format_clone_meta_attributes(struct copy_meta m, struct arena *a)
{
    const char *clone =
        arena_printf(a, "clone=%u\nclone_max=%u\nclone_node_max=1\nglobally_unique=false\n",
                     m.clone, m.clone_max);

    if (m.promoted_max == 0)
        return arena_printf(a, "%spromotable=false\n", clone);
    return arena_printf(a,
                        "%spromotable=true\nmaster_max=%u\nmaster_node_max=1\npromoted_max=%u\n"
                        "promoted_node_max=1\n",
                        clone, m.promoted_max, m.promoted_max);
}

static bool has_secrets(const struct resource *r)
{
    for (unsigned i = 0; i < r->property_count; i++)
        if (name_equal(r->properties[i].name, "Secrets"))
            return r->properties[i].text_len > 0;
    return false;
}

bool copy_may_start_at_boot(const struct resource *r)
{
    const struct group *set = group_definition(r->group);

    return set->copies == COPIES_ALL && name_equal(r->type, "Generic Service") &&
           set->provider_count == 0 && r->provider_count == 0 && !has_secrets(r);
}
