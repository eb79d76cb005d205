#include "node/services/resource_draft.h"

#include "base/text.h"
#include "groupmgr/state/record.h"
#include "resources/schema/types.h"

enum { ITEMS_MAX = 64 }; /* A draft's further properties and dependencies are ignored. */

static unsigned capped_item_count(const struct value *v)
{
    return v == NULL ? 0 : v->len < ITEMS_MAX ? v->len : ITEMS_MAX;
}

static void set_draft_properties(struct resource *r, const struct value *map, struct arena *a)
{
    struct property *all = arena_alloc(a, ITEMS_MAX * sizeof *all);
    const struct type *t = type_find(r->type);

    r->properties = all;
    for (unsigned i = 0; i < capped_item_count(map); i++) {
        const struct value *key = &map->pairs[i].key, *v = &map->pairs[i].value;
        bool is_number = v->type == VALUE_UINT;
        unsigned k = 0;

        if (key->type != VALUE_STR || (v->type != VALUE_STR && !is_number) || t == NULL)
            continue;
        const struct type_property *known = type_find_property(t, key->str);
        if (known != NULL ? known->kind != (is_number ? TYPE_DWORD : TYPE_SZ)
                          : is_number || !type_is_member(r->type))
            continue;
        while (k < r->property_count && !name_equal(all[k].name, key->str))
            k++;
        r->property_count += k == r->property_count;
        all[k] = (struct property){.name = arena_strndup(a, key->str, key->len),
                                   .type = is_number ? PROPERTY_DWORD : PROPERTY_SZ,
                                   .dword = is_number ? (uint32_t)v->uint : 0,
                                   .text = is_number ? NULL : arena_strndup(a, v->str, v->len),
                                   .text_len = is_number ? 0 : v->len};
    }
}

static struct resource *make_draft_resource(const struct cluster *c, const struct value *params,
                                            struct group *g, struct arena *a)
{
    struct resource_record *record = arena_alloc(a, sizeof *record);
    struct resource *r = &record->resource;
    const char *name = value_text_or(params, "name", NAME_BYTES_MAX, "");
    const char *type = value_text_or(params, "type", NAME_BYTES_MAX, "");

    if (cluster_resource_by_name(c, name) != NULL) {
        *record = *resource_record(cluster_resource_by_name(c, name));
        r->id = 0;
        return r;
    }
    if (type_find(type) == NULL)
        return NULL;
    *r = (struct resource){
        .name = arena_printf(a, "%s", name),
        .type = arena_printf(a, "%s", type_is_member(type) ? type : type_find(type)->name),
        .group = g,
        .state = RESOURCE_OFFLINE};
    set_draft_properties(r, value_get_map(params, "properties"), a);
    return r;
}

const struct resource *resource_draft(const struct cluster *c, const struct value *params,
                                      struct arena *a)
{
    const struct value *providers = value_get_array(params, "providers");
    struct group_record *record = arena_alloc(a, sizeof *record);
    struct group *g = &record->group;
    const char *group = value_text_or(params, "group", NAME_BYTES_MAX, "its group");
    const char *name = value_text_or(params, "name", NAME_BYTES_MAX, "");

    if (cluster_resource_by_name(c, name) != NULL)
        return cluster_resource_by_name(c, name);
    if (cluster_group_by_name(c, group) != NULL)
        *record = *group_record(cluster_group_by_name(c, group));
    else
        *record = (struct group_record){.group.name = arena_printf(a, "%s", group),
                                        .cluster = (struct cluster *)c};
    struct resource *r = make_draft_resource(c, params, g, a);
    if (r == NULL || providers == NULL)
        return r;
    r->providers = arena_alloc(a, ITEMS_MAX * sizeof(struct resource *));
    for (unsigned i = 0; i < capped_item_count(providers); i++) {
        r->providers[r->provider_count] = make_draft_resource(c, &providers->items[i], g, a);
        r->provider_count += r->providers[r->provider_count] != NULL;
    }
    if (g->resource_count == 0) {
        g->resources = r->providers;
        g->resource_count = r->provider_count;
    }
    return r;
}
