/* The API's calls for dependencies between groups and group sets. */
#include "groupmgr/state/resources/expression.h"

#include "clients/clusapi/access.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/object.h"
#include "clients/clusapi/reason.h"
#include "clients/clusapi/steps.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

static struct call make_depend_call(const struct object *o, const char *provider, struct arena *a)
{
    struct value *fields = arena_alloc(a, sizeof *fields);

    *fields = tree_map_of(a, "kind", tree_text("start-only"));
    return (struct call){
        .method = "group.depend", .name = object_reference(o, a), .on = provider, .fields = fields};
}

static struct call make_undepend_call(const struct object *o, const char *provider, struct arena *a)
{
    return (struct call){
        .method = "group.undepend", .name = object_reference(o, a), .on = provider};
}

/* The Windows protocol [MS-CMRP] allows ERROR_CIRCULAR_DEPENDENCY only for resources. */
static uint32_t to_windows_code(uint32_t code)
{
    return code == ERROR_CIRCULAR_DEPENDENCY ? ERROR_INVALID_PARAMETER : code;
}

/* Return whether `group` depends on `name`. Adding the dependency again would weaken it to the kind
 * start-only, which only orders starts. */
static bool has_provider(const struct value *group, const char *name)
{
    VALUE_EACH (provider, value_get(group, "providers"))
        if (text_field_is(provider, "name", name))
            return true;
    return false;
}

/* ---------------------------------------------------------- one dependency */

typedef uint32_t pair_fn(const struct object *o, const struct object *provider, struct arena *a);

static bool group_set_is_empty(const struct value *set)
{
    return array_length(value_get(set, "resources")) == 0;
}

static uint32_t dependency_add(const struct object *o, const struct object *provider,
                               struct arena *a)
{
    const struct value *group = NULL, *other = NULL;
    uint32_t code = object_fetch(o, a, &group);

    if (code == ERROR_SUCCESS)
        code = object_fetch(provider, a, &other);
    if (code != ERROR_SUCCESS)
        return code;
    if (has_provider(group, value_text(other, "name")))
        return ERROR_DEPENDENCY_ALREADY_EXISTS;
    if (o->handled.kind == HANDLE_GROUP_SET &&
        (group_set_is_empty(group) || group_set_is_empty(other)))
        return record_error_message(ERROR_INVALID_PARAMETER,
                                    group_set_is_empty(group) ? o->name : provider->name,
                                    "the group set is empty: create a resource in it first");
    const struct call call = make_depend_call(o, object_reference(provider, a), a);
    return send_changes(o->session, &call, 1, NULL);
}

static uint32_t dependency_remove(const struct object *o, const struct object *provider,
                                  struct arena *a)
{
    const struct call call = make_undepend_call(o, object_reference(provider, a), a);
    const struct value *group = NULL;
    enum handle_kind kind = o->handled.kind;
    uint32_t code = object_fetch(o, a, &group);

    if (object_is_missing(kind, code))
        return kind == HANDLE_GROUP_SET ? ERROR_GROUPSET_NOT_AVAILABLE : ERROR_GROUP_NOT_AVAILABLE;
    return code == ERROR_SUCCESS ? send_changes(o->session, &call, 1, NULL) : code;
}

static DWORD dependency_change(pair_fn *change, void *dependent, enum handle_kind kind, void *on,
                               enum handle_kind on_kind)
{
    struct object *o = NULL, *provider = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = on != NULL ? object_get_for_change(dependent, kind, &o) : ERROR_INVALID_HANDLE;

    if (code == ERROR_SUCCESS)
        code = object_get_argument(o, on, on_kind, &provider);
    if (code == ERROR_SUCCESS)
        code = provider->may_change ? change(o, provider, &a) : access_refuse_change();
    handled_release(provider);
    handled_release(o);
    return to_windows_code(code);
}

DWORD WINAPI AddClusterGroupDependency(HGROUP hDependentGroup, HGROUP hProviderGroup)
{
    return dependency_change(dependency_add, hDependentGroup, HANDLE_GROUP, hProviderGroup,
                             HANDLE_GROUP);
}

DWORD WINAPI AddClusterGroupSetDependency(HGROUPSET hDependentGroupSet, HGROUPSET hProviderGroupSet)
{
    return dependency_change(dependency_add, hDependentGroupSet, HANDLE_GROUP_SET,
                             hProviderGroupSet, HANDLE_GROUP_SET);
}

DWORD WINAPI AddClusterGroupToGroupSetDependency(HGROUP hDependentGroup,
                                                 HGROUPSET hProviderGroupSet)
{
    return dependency_change(dependency_add, hDependentGroup, HANDLE_GROUP, hProviderGroupSet,
                             HANDLE_GROUP_SET);
}

DWORD WINAPI RemoveClusterGroupDependency(HGROUP hGroup, HGROUP hDependsOn)
{
    return dependency_change(dependency_remove, hGroup, HANDLE_GROUP, hDependsOn, HANDLE_GROUP);
}

DWORD WINAPI RemoveClusterGroupSetDependency(HGROUPSET hGroupSet, HGROUPSET hDependsOn)
{
    return dependency_change(dependency_remove, hGroupSet, HANDLE_GROUP_SET, hDependsOn,
                             HANDLE_GROUP_SET);
}

DWORD WINAPI RemoveClusterGroupToGroupSetDependency(HGROUP hGroup, HGROUPSET hDependsOn)
{
    return dependency_change(dependency_remove, hGroup, HANDLE_GROUP, hDependsOn, HANDLE_GROUP_SET);
}

/* ------------------------------------------------------------- expressions */

/* Get the groups that `text` names by name or id, as an array of their names. */
static uint32_t parse_provider_names(const struct object *o, LPCWSTR text, struct arena *a,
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
        tree_append(a, names, tree_text(value_text(group, "name")));
    }
    return ERROR_SUCCESS;
}

/* Make the groups `names` the start-only providers of `group`. New dependencies are added before
 * old ones are removed, so that the group cannot start too early meanwhile. */
static uint32_t replace_start_dependencies(const struct object *o, const struct value *group,
                                           const struct value *names, struct arena *a)
{
    const struct value *former = value_get(group, "providers");
    struct call *steps = arena_alloc(a, (names->len + array_length(former) + 1) * sizeof *steps);
    unsigned count = 0, done = 0;

    for (uint32_t i = 0; i < names->len; i++)
        if (!has_provider(group, names->items[i].str))
            steps[count++] = make_depend_call(o, names->items[i].str, a);
    const unsigned added = count;
    VALUE_EACH (provider, former) {
        const char *name = value_text(provider, "name");

        if (text_field_is(provider, "kind", "start-only") && !value_has_str(names, name))
            steps[count++] = make_undepend_call(o, name, a);
    }
    uint32_t code = count > 1 ? dry_run_calls(o->session, steps, count) : ERROR_SUCCESS;
    if (code == ERROR_SUCCESS)
        code = send_changes(o->session, steps, count, &done);
    /* A step failed despite the dry run, after a concurrent change: undo the earlier steps. */
    while (code != ERROR_SUCCESS && done-- > 0) {
        const struct call undo =
            (done < added ? make_undepend_call : make_depend_call)(o, steps[done].on, a);

        (void)send_changes(o->session, &undo, 1, NULL);
    }
    return code;
}

static DWORD set_group_dependency_expression(void *handle, enum handle_kind kind, LPCWSTR text)
{
    const struct value *group = NULL;
    struct value names = TREE_ARRAY;
    struct object *o = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = object_get_for_change(handle, kind, &o);

    if (code == ERROR_SUCCESS)
        code = parse_provider_names(o, text, &a, &names);
    if (code == ERROR_SUCCESS)
        code = object_fetch(o, &a, &group);
    if (code == ERROR_SUCCESS)
        code = replace_start_dependencies(o, group, &names, &a);
    handled_release(o);
    return to_windows_code(code);
}

DWORD WINAPI SetGroupDependencyExpression(HGROUP hGroup, LPCWSTR lpszDependencyExpression)
{
    return set_group_dependency_expression(hGroup, HANDLE_GROUP, lpszDependencyExpression);
}

DWORD WINAPI SetClusterGroupSetDependencyExpression(HGROUPSET hGroupSet,
                                                    LPCWSTR lpszDependencyExpression)
{
    return set_group_dependency_expression(hGroupSet, HANDLE_GROUP_SET, lpszDependencyExpression);
}
