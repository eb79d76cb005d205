/* The API's calls for dependencies between groups and group sets. */
#include "groupmgr/state/expression.h"

#include "clients/clusapi/answer.h"
#include "clients/clusapi/object.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

static uint32_t depend(const struct object *o, const char *provider)
{
    const struct value *fields = TREE_OF(TREE_PAIR("kind", tree_text("start-only")));

    return object_send(o,
                       &(struct call){.method = "group.depend", .on = provider, .fields = fields});
}

static uint32_t undepend(const struct object *o, const char *provider)
{
    return object_send(o, &(struct call){.method = "group.undepend", .on = provider});
}

/* group.depend would weaken an existing dependency to start-only, so callers ask this first. */
static bool has_provider(const struct value *group, const char *name)
{
    const struct value *providers = value_get(group, "providers");

    for (uint32_t i = 0; i < answer_count(providers); i++)
        if (answer_is(&providers->items[i], "name", name))
            return true;
    return false;
}

/* ---------------------------------------------------------- one dependency */

typedef uint32_t pair_fn(const struct object *o, const struct object *provider, struct arena *a);

static uint32_t pair_add(const struct object *o, const struct object *provider, struct arena *a)
{
    const struct value *group = NULL, *other = NULL;
    uint32_t code = object_fetch(o, a, &group);

    if (code == ERROR_SUCCESS)
        code = object_fetch(provider, a, &other);
    if (code != ERROR_SUCCESS)
        return code;
    return has_provider(group, tree_text_at(other, "name"))
               ? ERROR_DEPENDENCY_ALREADY_EXISTS
               : depend(o, object_reference(provider, a));
}

static uint32_t pair_remove(const struct object *o, const struct object *provider, struct arena *a)
{
    return undepend(o, object_reference(provider, a));
}

static DWORD pair_change(pair_fn *change, void *dependent, enum handle_kind kind, void *on,
                         enum handle_kind on_kind)
{
    struct object *o = NULL, *provider = NULL;
    struct arena a = {0};
    uint32_t code = on != NULL ? object_get_for_change(dependent, kind, &o) : ERROR_INVALID_HANDLE;

    if (code == ERROR_SUCCESS)
        code = object_get_second(o, on, on_kind, &provider);
    if (code == ERROR_SUCCESS)
        code = change(o, provider, &a);
    arena_release(&a);
    handled_release(provider);
    handled_release(o);
    return code;
}

DWORD WINAPI AddClusterGroupDependency(HGROUP hDependentGroup, HGROUP hProviderGroup)
{
    return pair_change(pair_add, hDependentGroup, HANDLE_GROUP, hProviderGroup, HANDLE_GROUP);
}

DWORD WINAPI AddClusterGroupSetDependency(HGROUPSET hDependentGroupSet, HGROUPSET hProviderGroupSet)
{
    return pair_change(pair_add, hDependentGroupSet, HANDLE_GROUP_SET, hProviderGroupSet,
                       HANDLE_GROUP_SET);
}

DWORD WINAPI AddClusterGroupToGroupSetDependency(HGROUP hDependentGroup,
                                                 HGROUPSET hProviderGroupSet)
{
    return pair_change(pair_add, hDependentGroup, HANDLE_GROUP, hProviderGroupSet,
                       HANDLE_GROUP_SET);
}

DWORD WINAPI RemoveClusterGroupDependency(HGROUP hGroup, HGROUP hDependsOn)
{
    return pair_change(pair_remove, hGroup, HANDLE_GROUP, hDependsOn, HANDLE_GROUP);
}

DWORD WINAPI RemoveClusterGroupSetDependency(HGROUPSET hGroupSet, HGROUPSET hDependsOn)
{
    return pair_change(pair_remove, hGroupSet, HANDLE_GROUP_SET, hDependsOn, HANDLE_GROUP_SET);
}

DWORD WINAPI RemoveClusterGroupToGroupSetDependency(HGROUP hGroup, HGROUPSET hDependsOn)
{
    return pair_change(pair_remove, hGroup, HANDLE_GROUP, hDependsOn, HANDLE_GROUP_SET);
}

/* ------------------------------------------------------------- expressions */

/* Get the groups that `text` names by name or id, as an array of their names. */
static uint32_t operands_read(const struct object *o, LPCWSTR text, struct arena *a,
                              struct value *names)
{
    const char *utf8 = "", *operands[PROVIDERS_MAX];
    struct expression e;
    struct expression_error error;

    if ((text != NULL && wide_to_utf8(text, EXPRESSION_BYTES_MAX, a, &utf8) != 0) ||
        !expression_parse(utf8, a, &e, operands, &error) || !expression_is_plain(&e))
        return ERROR_INVALID_PARAMETER;
    for (unsigned i = 0; i < e.count; i++) {
        const struct value *group = NULL;
        uint32_t code = object_look_up(o->session, HANDLE_GROUP, operands[i], a, &group);

        if (code != ERROR_SUCCESS)
            return code;
        tree_append(a, names, tree_text(tree_text_at(group, "name")));
    }
    return ERROR_SUCCESS;
}

/* Add the dependencies that `group` lacks. If one is refused, take the others back. */
static uint32_t missing_add(const struct object *o, const struct value *group,
                            const struct value *names)
{
    for (uint32_t i = 0; i < names->len; i++) {
        const char *name = names->items[i].str;
        uint32_t code = has_provider(group, name) ? ERROR_SUCCESS : depend(o, name);

        if (code == ERROR_SUCCESS)
            continue;
        for (uint32_t k = 0; k < i; k++)
            if (!has_provider(group, names->items[k].str))
                undepend(o, names->items[k].str);
        return code;
    }
    return ERROR_SUCCESS;
}

static DWORD expression_set(void *handle, enum handle_kind kind, LPCWSTR text)
{
    const struct value *group = NULL;
    struct value names = TREE_ARRAY;
    struct object *o = NULL;
    struct arena a = {0};
    uint32_t code = object_get_for_change(handle, kind, &o);

    if (code == ERROR_SUCCESS)
        code = operands_read(o, text, &a, &names);
    if (code == ERROR_SUCCESS)
        code = object_fetch(o, &a, &group);
    if (code == ERROR_SUCCESS)
        code = missing_add(o, group, &names);
    const struct value *former = value_get(group, "providers");
    for (uint32_t i = 0; code == ERROR_SUCCESS && i < answer_count(former); i++) {
        const char *name = tree_text_at(&former->items[i], "name");

        if (answer_is(&former->items[i], "kind", "start-only") && !value_has_str(&names, name))
            code = undepend(o, name);
    }
    arena_release(&a);
    handled_release(o);
    return code;
}

DWORD WINAPI SetGroupDependencyExpression(HGROUP hGroup, LPCWSTR lpszDependencyExpression)
{
    return expression_set(hGroup, HANDLE_GROUP, lpszDependencyExpression);
}

DWORD WINAPI SetClusterGroupSetDependencyExpression(HGROUPSET hGroupSet,
                                                    LPCWSTR lpszDependencyExpression)
{
    return expression_set(hGroupSet, HANDLE_GROUP_SET, lpszDependencyExpression);
}
