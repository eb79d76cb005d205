/* Describes the properties of groups and nodes, as the API call type.get does for resources. */
#include <inttypes.h>

#include "clients/definition/property.h"
#include "clients/web/rest/request.h"

static struct value describe_property(struct arena *a, const struct property_info *info)
{
    static const char *const kinds[] = {
        [SETTING_SZ] = "SZ", [SETTING_DWORD] = "DWORD", [SETTING_MULTI_SZ] = "MULTI_SZ"};
    struct value map = rest_build_name_params(a, info->name), words = TREE_MAP;
    bool is_number = info->kind == SETTING_DWORD;

    for (const struct measure_word *w = info->measure.words; w != NULL && w->word != NULL; w++)
        tree_put(a, &words, w->word, tree_number(w->number));
    tree_put(a, &map, "type", tree_text(kinds[info->kind]));
    tree_put(a, &map, "default",
             tree_text(is_number ? arena_printf(a, "%" PRIu32, info->preset) : ""));
    tree_put(a, &map, "required", tree_bool(false));
    tree_put(a, &map, "description", tree_text(info->description));
    tree_put(a, &map, "unit",
             info->measure.unit != UNIT_NONE ? tree_text(measure_unit_name(info->measure.unit))
                                             : TREE_NIL);
    tree_put(a, &map, "words", words);
    tree_put(a, &map, "min", tree_number(info->min));
    tree_put(a, &map, "max", tree_number(info->max));
    return map;
}

static void answer_properties(struct rest *r, const char *noun)
{
    struct value list = TREE_ARRAY;
    struct property_info info;

    for (unsigned i = 0; get_property_by_index(noun, NULL, i, &info); i++)
        if (strcmp(info.name, "DefaultOwner") != 0) /* Only the cluster sets DefaultOwner. */
            tree_append(r->arena, &list, describe_property(r->arena, &info));
    if (rest_add_index_header(r))
        http_answer_json(r->x, 200, &list);
}

void rest_read_group_properties(struct rest *r)
{
    answer_properties(r, "group");
}

void rest_read_node_properties(struct rest *r)
{
    answer_properties(r, "node");
}
