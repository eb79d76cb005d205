#include "clients/definition/property.h"

#include <string.h>

#include "base/text.h"
#include "groupmgr/state/settings/properties.h"
#include "resources/schema/types.h"

static void info_from_type_property(const struct type_property *p, struct property_info *ret)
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

static void info_from_common_property(const struct common_property *p,
                                      const struct common_meaning *m, struct property_info *ret)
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

static bool object_kind_of_noun(const char *noun, enum object_kind *ret)
{
    static const char *const nouns[] = {[OBJECT_CLUSTER] = "cluster",
                                        [OBJECT_NODE] = "node",
                                        [OBJECT_NETWORK] = "network",
                                        [OBJECT_GROUP] = "group",
                                        [OBJECT_RESOURCE] = "resource"};

    for (enum object_kind kind = 0; kind < sizeof nouns / sizeof nouns[0]; kind++) {
        *ret = kind;
        if (nouns[kind] != NULL && strcmp(nouns[kind], noun) == 0)
            return true;
    }
    return false;
}

bool get_property_by_index(const char *noun, const struct type *type, unsigned position,
                           struct property_info *ret)
{
    unsigned own = type != NULL ? type->property_count : 0;
    const struct common_property *p;
    enum object_kind object;

    if (strcmp(noun, "fence") == 0) {
        p = fence_property_at(position);
        if (p != NULL)
            info_from_common_property(p, describe_fence_property(p->name), ret);
        /* FenceTimeout defaults to the agent's timeout; `preset` is only its minimum. */
        if (p != NULL && name_equal(p->name, "FenceTimeout"))
            ret->preset_text = "the agent's own timeout, at least 20 s";
        return p != NULL;
    }
    if (!object_kind_of_noun(noun, &object))
        return false;
    if (position < own) {
        info_from_type_property(&type->properties[position], ret);
        return true;
    }
    p = common_property(object, position - own);
    if (p != NULL)
        info_from_common_property(p, common_meaning(object, p->name), ret);
    return p != NULL;
}

bool property_find(const char *noun, const struct type *type, const char *name,
                   struct property_info *ret)
{
    for (unsigned i = 0; get_property_by_index(noun, type, i, ret); i++)
        if (name_equal(ret->name, name))
            return true;
    return false;
}

void for_each_type_name(void (*take)(const char *name, void *data), void *data)
{
    for (unsigned i = 0; i < type_count(); i++) {
        take(type_at(i)->name, data);
        take(type_at(i)->alias, data);
    }
}
