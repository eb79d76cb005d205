/* Lets REST requests give numeric properties as definition files do: as keywords, durations and
 * booleans. The daemon accepts only numbers. */
#include <inttypes.h>

#include "base/error.h"
#include "base/format/spelling.h"
#include "base/secret.h"
#include "base/text.h"
#include "clients/definition/property.h"
#include "clients/web/rest/request.h"
#include "resources/schema/types.h"

/* Get the type of the resource that `params` create or name. Returns NULL if the type is unknown:
 * the daemon then refuses the API call, or gets the properties unconverted. */
static const struct type *resource_type_of(struct rest *r, const struct value *params)
{
    struct value named = rest_build_name_params(r->arena, value_text(params, "name"));
    const char *name = value_text(params, "type");
    const struct value *answer;

    if (name[0] == '\0') {
        if (rest_try_call(r, "resource.get", &named, r->arena, &answer) != 0)
            return NULL;
        name = value_text(answer, "type");
    }
    if (!type_is_member(name))
        return type_find(name);
    named = rest_build_name_params(r->arena, name);
    return rest_try_call(r, "type.get", &named, r->arena, &answer) == 0
               ? parse_type_description(r->arena, answer)
               : NULL;
}

/* Get the value that resets a property. An empty string deletes a type-specific property. */
static struct value get_property_reset_value(const struct property_info *info)
{
    /* The daemon computes the default TerminateBudget from the resource's other properties. */
    if (name_equal(info->name, "TerminateBudget"))
        return tree_text("default");
    if (info->kind == SETTING_DWORD && !info->own)
        return tree_number(info->preset);
    return info->kind == SETTING_MULTI_SZ ? TREE_ARRAY : tree_text("");
}

/* Return whether `v` resets the property: null does, and for a number also the word "default". */
static bool value_requests_default(const struct property_info *info, const struct value *v)
{
    if (info->kind != SETTING_DWORD)
        return v->type == VALUE_NIL;
    return info->preset_text[0] == '\0' && (v->type == VALUE_NIL || value_is_str(v, "default"));
}

static bool decode_number(struct rest *r, const struct property_info *info, struct value *v)
{
    int64_t number;

    if (v->type == VALUE_REAL)
        return REST_REFUSE(r, "%s must be a whole number, written without a point or an exponent",
                           info->name);
    if (v->type == VALUE_BOOL && info->max == 1)
        *v = tree_number(v->boolean);
    if (v->type != VALUE_STR || v->len == 0 || value_is_str(v, SECRET_MASK))
        return true;
    if (!measure_parse_value(&info->measure, v->str, &number))
        return REST_REFUSE(r, "%s must be %s", info->name,
                           measure_describe_syntax(r->arena, &info->measure));
    /* The daemon takes a negative number as a string. */
    *v = number < 0 ? tree_text(arena_printf(r->arena, "%" PRId64, number)) : tree_number(number);
    return true;
}

/* Reject an unknown property whose name is close to a known one. The daemon decides on other
 * unknown names: a fence device takes any parameter, and an agent may have gained new ones. */
static bool check_misspelling(struct rest *r, const char *noun, const struct type *type,
                              const char *name)
{
    struct nearest n = {.word = name};
    struct property_info info;

    if (strcmp(noun, "fence") == 0 ||
        (strcmp(noun, "resource") == 0 && (type == NULL || type_is_member(type->name))))
        return true;
    for (unsigned i = 0; get_property_by_index(noun, type, i, &info); i++)
        spelling_consider_candidate(info.name, &n);
    return n.best == NULL || REST_REFUSE(r, "the %s has no property `%.80s`%s", noun, name,
                                         spelling_format_suggestion(r->arena, &n));
}

bool rest_decode_properties(struct rest *r, const struct method *m, const struct value *params,
                            struct value *properties)
{
    const char *noun = arena_strndup(r->arena, m->name, strcspn(m->name, "."));
    bool may_have_type = strcmp(noun, "resource") == 0;
    struct value decoded = TREE_MAP;
    const struct type *type = NULL;

    for (uint32_t i = 0; i < properties->len; i++) {
        struct value_pair p = properties->pairs[i];
        struct property_info info;
        bool is_known = property_find(noun, NULL, p.key.str, &info);

        if (!is_known && may_have_type) {
            type = resource_type_of(r, params);
            may_have_type = false;
        }
        is_known = is_known || (type != NULL && property_find(noun, type, p.key.str, &info));
        if (!is_known && !check_misspelling(r, noun, type, p.key.str))
            return false;
        if (!is_known && p.value.type == VALUE_NIL)
            p.value = tree_text("");
        else if (is_known && value_requests_default(&info, &p.value))
            p.value = get_property_reset_value(&info);
        else if (is_known && info.kind == SETTING_DWORD && !decode_number(r, &info, &p.value))
            return false;
        tree_put(r->arena, &decoded, p.key.str, p.value);
    }
    *properties = decoded;
    return true;
}
