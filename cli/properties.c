#include "cli/properties.h"

#include <string.h>

#include "base/text.h"
#include "groupmgr/properties.h"
#include "resources/types/types.h"

/* ----------------------------------------------------------------- tables */

static void from_type(const struct type_property *p, struct property_info *ret)
{
    static const enum setting_kind kinds[] = {
        [TYPE_SZ] = SETTING_SZ, [TYPE_DWORD] = SETTING_DWORD, [TYPE_MULTI_SZ] = SETTING_MULTI_SZ};

    *ret = (struct property_info){.name = p->name,
                                  .kind = kinds[p->kind],
                                  .own = true,
                                  .required = p->required,
                                  .secret = p->secret,
                                  .assignments = p->assignments,
                                  .min = p->min,
                                  .max = p->max,
                                  .preset = p->default_dword,
                                  .preset_text = p->kind == TYPE_DWORD ? "" : p->default_text,
                                  .measure = p->measure,
                                  .description = p->description};
}

static void from_common(const struct common_property *p, const struct common_meaning *m,
                        struct property_info *ret)
{
    static const enum setting_kind kinds[] = {[PROPERTY_SZ] = SETTING_SZ,
                                              [PROPERTY_DWORD] = SETTING_DWORD,
                                              [PROPERTY_MULTI_SZ] = SETTING_MULTI_SZ};

    *ret = (struct property_info){.name = p->name,
                                  .kind = kinds[p->type],
                                  .min = p->min,
                                  .max = p->max,
                                  .is_signed = p->is_signed,
                                  .preset = p->preset,
                                  .preset_text = "",
                                  .measure = m->measure,
                                  .description = m->text};
}

static bool object_of(const char *noun, enum object_kind *ret)
{
    static const struct {
        const char *noun;
        enum object_kind object;
    } objects[] = {{"cluster", OBJECT_CLUSTER},
                   {"node", OBJECT_NODE},
                   {"network", OBJECT_NETWORK},
                   {"group", OBJECT_GROUP},
                   {"resource", OBJECT_RESOURCE}};

    for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++) {
        *ret = objects[i].object;
        if (strcmp(objects[i].noun, noun) == 0)
            return true;
    }
    return false;
}

bool property_at(const char *noun, const struct type *type, unsigned position,
                 struct property_info *ret)
{
    unsigned own = type != NULL ? type->property_count : 0;
    const struct common_property *p;
    enum object_kind object;

    if (strcmp(noun, "fence") == 0) {
        p = fence_property(position);
        if (p != NULL)
            from_common(p, fence_meaning(p->name), ret);
        /* `preset` is only the minimum: node/fence_agents.h. */
        if (p != NULL && name_equal(p->name, "FenceTimeout"))
            ret->preset_text = "what its agent says, 20 s at least";
        return p != NULL;
    }
    if (!object_of(noun, &object))
        return false;
    if (position < own) {
        from_type(&type->properties[position], ret);
        return true;
    }
    p = common_property(object, position - own);
    if (p != NULL)
        from_common(p, common_meaning(object, p->name), ret);
    return p != NULL;
}

bool property_find(const char *noun, const struct type *type, const char *name,
                   struct property_info *ret)
{
    for (unsigned i = 0; property_at(noun, type, i, ret); i++)
        if (name_equal(ret->name, name))
            return true;
    return false;
}

bool property_may_need_type(const char *name)
{
    for (unsigned i = 0; i < type_count(); i++) {
        const struct type_property *p = type_find_property(type_at(i), name);
        if (p != NULL && p->kind != TYPE_SZ && !p->assignments)
            return true;
    }
    return false;
}

/* Get the short names of the types that have a property `name`: "dummy or process"; NULL: none. */
static const char *types_with(struct arena *a, const char *name)
{
    const char *list = NULL;

    for (unsigned i = 0; i < type_count(); i++)
        if (type_find_property(type_at(i), name) != NULL)
            list = list == NULL ? type_at(i)->alias
                                : arena_printf(a, "%s or %s", list, type_at(i)->alias);
    return list;
}

const char *property_elsewhere(struct arena *a, const char *noun, const char *verb,
                               const char *name)
{
    static const struct {
        const char *noun, *whose, *operand;
    } owners[] = {{"resource", "resources", " RESOURCE"},
                  {"group", "groups", " GROUP"},
                  {"node", "nodes", " NODE"},
                  {"cluster", "the cluster", ""}};
    const char *types = types_with(a, name), *list = NULL;
    struct property_info info;

    if (property_find(noun, NULL, name, &info)) /* The node or its functional level is too old. */
        return "";
    if (types != NULL && strcmp(noun, "resource") == 0)
        list = arena_printf(a, "resources of type %s", types);
    else if (types != NULL)
        list =
            arena_printf(a, "resources of type %s (`holdfast resource %s RESOURCE`)", types, verb);
    for (size_t i = 0; i < sizeof owners / sizeof owners[0]; i++)
        if (property_find(owners[i].noun, NULL, name, &info))
            list = arena_printf(a, "%s%s%s (`holdfast %s %s%s`)", list != NULL ? list : "",
                                list != NULL ? " and of " : "", owners[i].whose, owners[i].noun,
                                verb, owners[i].operand);
    return list == NULL ? "" : arena_printf(a, "; %s is a property of %s", name, list);
}

const struct measure *property_instruction(const char *type)
{
    const struct type *t = type_find(type);

    return t != NULL ? &t->instruction : NULL;
}

void property_types(void (*take)(const char *name, void *data), void *data)
{
    for (unsigned i = 0; i < type_count(); i++) {
        take(type_at(i)->name, data);
        take(type_at(i)->alias, data);
    }
}

/* -------------------------------------------------------- their values */

/* Returns whether every number that the property may have has a word. */
static bool is_choice(const struct property_info *info)
{
    uint64_t number = info->min;

    while (number <= info->max && measure_word_of(&info->measure, (uint32_t)number) != NULL)
        number++;
    return number > info->max;
}

const char *property_values(struct arena *a, const struct property_info *info)
{
    const char *words = measure_words(a, &info->measure, "|");

    if (info->kind == SETTING_SZ)
        return "TEXT";
    if (info->kind == SETTING_MULTI_SZ)
        return info->assignments ? "NAME=VALUE" : "TEXT,...";
    if (is_choice(info))
        return words;
    return arena_printf(a, "%s%s%s", words, words[0] != '\0' ? "|" : "",
                        info->measure.unit != UNIT_NONE ? "TIME" : "N");
}

const char *property_preset(struct arena *a, const struct property_info *info)
{
    if (info->preset_text[0] != '\0')
        return info->preset_text;
    return info->kind == SETTING_DWORD ? measure_text(a, &info->measure, info->preset) : "-";
}

/* -------------------------------------------------------- the command line */

const char *properties_noun(const struct cli *cli)
{
    /* `what-if set` is about a group. */
    return strcmp(cli->noun, "what-if") == 0 ? "group" : cli->noun;
}

/* Read from the node's own copy of the state, even if it is old: a resource's type never
 * changes. */
const struct type *properties_type(struct cli *cli)
{
    const struct value *resource;
    const char *type = NULL;
    bool quiet = cli->quiet;
    struct call call;

    if (cli_has(cli, OPTION_TYPE))
        return type_find(cli->options[OPTION_TYPE]);
    if (strcmp(cli->noun, "resource") != 0 || cli->operand == NULL)
        return NULL;
    call_init(&call, "resource.get", false);
    call_str(&call, "name", resource_plain_name(cli->operand));
    call_true(&call, "stale");
    cli->quiet = true;
    if (cli_call(cli, &call, NULL, &cli->arena, &resource) == CLI_DONE)
        value_get_str(resource, "type", SIZE_MAX, &type);
    cli->quiet = quiet;
    return type != NULL ? type_find(type) : NULL;
}
