/* Sets the properties of properties.h. */
#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/control/properties.h"
#include "clients/clusapi/reason.h"
#include "clients/clusapi/wide.h"

/* An attempt to set properties conflicts only if another caller has succeeded meanwhile. */
enum { TRIES_MAX = 100 };

static const char *const set_calls[HANDLE_KIND_COUNT] = {
    [HANDLE_CLUSTER] = "cluster.set", [HANDLE_GROUP] = "group.set",
    [HANDLE_NODE] = "node.set",       [HANDLE_RESOURCE] = "resource.set",
    [HANDLE_NETWORK] = "network.set",
};

/* The properties of a caller's list that differ from what the subject has. */
struct differences {
    struct key_value *values;
    unsigned count;
    /* The list's other properties, which have their values already. They stand after these. */
    unsigned equal_count;
};

static bool is_compatible_type(uint32_t a, uint32_t b)
{
    return a == b || (a == REG_SZ && b == REG_EXPAND_SZ);
}

/* Return whether `v` is a property that only Windows has, with the value that turns it off.
 * Installers set these along with the others. */
static bool is_without_effect(const struct key_value *v, struct arena *a)
{
    if (name_equal(v->name, "UseNetworkName") || name_equal(v->name, "InteractWithDesktop"))
        return key_value_dword(v, 1) == 0;
    return name_equal(v->name, "StartupParameters") && key_value_text(v, "-", a)[0] == '\0';
}

/* Compare `list` with `present`. A common property must be there, with the same format. Whether a
 * private property is right is for the cluster to say. */
static uint32_t differences_find(const struct subject *of, enum property_set set,
                                 struct proplist list, const struct proplist_builder *present,
                                 struct differences *ret)
{
    struct arena *a = of->arena;
    struct proplist have = wide_list_of(present);
    struct proplist_property given, had;

    *ret =
        (struct differences){.values = arena_alloc(a, (list.count_left + 1) * sizeof *ret->values)};
    while (proplist_next(&list, &given)) {
        struct key_value v = key_value_of_property(proplist_name(&given, a), &given.value);
        bool known = proplist_find(&have, v.name, &had) == ERROR_SUCCESS;
        bool fits = known && is_compatible_type(key_value_of_property("", &had.value).type, v.type);

        if (set == PROPERTIES_COMMON && !fits)
            return reason_report(ERROR_INVALID_PARAMETER, v.name,
                                 known ? "the value has the wrong format for the property"
                                       : "no such writable common property");
        if (!known && of->kind == HANDLE_RESOURCE && is_without_effect(&v, a))
            continue;
        if (fits && had.value.len == v.len && memcmp(had.value.data, v.data, v.len) == 0) {
            ret->values[ret->count + ret->equal_count++] = v;
        } else {
            ret->values[ret->count + ret->equal_count] = ret->values[ret->count];
            ret->values[ret->count++] = v;
        }
    }
    return ERROR_SUCCESS;
}

/* Write a value as the cluster takes properties; false if it has no such form. */
static bool property_encode(const struct key_value *v, struct sink *s, struct arena *a)
{
    const struct proplist_value multi = {PROPLIST_MULTI_SZ, (uint32_t)v->len, v->data,
                                         PROPLIST_WCHAR};
    const char *const *strings = NULL;
    size_t count = 0;

    sink_str(s, v->name);
    if (v->type == REG_DWORD) {
        sink_uint(s, key_value_dword(v, 0));
    } else if (v->type == REG_MULTI_SZ) {
        proplist_value_multi_sz(&multi, a, &strings, &count);
        sink_array(s, (uint32_t)count);
        for (size_t i = 0; i < count; i++)
            sink_str(s, strings[i]);
    } else {
        sink_str(s, key_value_text(v, "", a));
    }
    return v->type != REG_BINARY && v->type != REG_QWORD;
}

/* Add `d` to `more`, as the parameters of a `set` call. */
static uint32_t settings_encode(struct subject *of, enum property_set set, struct differences d,
                                struct call_params *more)
{
    const struct value *common = value_get(of->type.description, "common");

    for (unsigned i = 0; set == PROPERTIES_COMMON && i < d.count; i++) {
        if (!name_equal(d.values[i].name, "PersistentState"))
            continue;
        if (key_value_dword(&d.values[i], 0) > 1)
            return reason_report(ERROR_INVALID_PARAMETER, d.values[i].name, "give 0 or 1");
        sink_bool(params_add(more, "persistent"), key_value_dword(&d.values[i], 0) == 1);
        d.values[i] = d.values[--d.count];
        break;
    }
    struct sink *s = params_add(more, "properties");
    sink_map(s, d.count);
    for (unsigned i = 0; i < d.count; i++) {
        if (!property_encode(&d.values[i], s, of->arena))
            return reason_report(ERROR_INVALID_PARAMETER, d.values[i].name,
                                 "give a DWORD, a string or a list of strings");
        /* The cluster has one list for both sets, and would set the common property. */
        for (uint32_t j = 0; set == PROPERTIES_PRIVATE && j < answer_count(common); j++)
            if (name_equal(answer_text_at(common, j), d.values[i].name))
                return reason_report(ERROR_INVALID_PARAMETER, d.values[i].name,
                                     "this is a common property");
    }
    return ERROR_SUCCESS;
}

static struct object subject_as_object(const struct subject *of)
{
    return (struct object){.handled.kind = of->kind,
                           .session = of->session,
                           .name =
                               of->kind != HANDLE_CLUSTER
                                   ? arena_printf(of->arena, "%s", value_text(of->answer, "name"))
                                   : NULL,
                           .id = value_number(of->answer, "id")};
}

/* The properties that are left out as equal must still be so when the others are set. So the call
 * expects `changed_index`, which is 0 below functional level 3. */
static uint32_t set_on_object(struct subject *of, enum property_set set, struct differences d,
                              uint64_t changed_index, bool only_check)
{
    const struct object o = subject_as_object(of);
    struct call_params more = {0};
    struct call call = {.method = set_calls[of->kind], .more = &more};

    if (!only_check && d.equal_count > 0 && changed_index != 0)
        sink_uint(params_add(&more, "expect"), changed_index);
    uint32_t code = settings_encode(of, set, d, &more);
    if (code == ERROR_SUCCESS)
        code = only_check ? object_dry_run(&o, &call) : object_send(&o, &call);
    params_release(&more);
    return only_check && code == ERROR_RESOURCE_PROPERTIES_STORED ? ERROR_SUCCESS : code;
}

/* Write `d` to the registry. A value without bytes deletes its property. The equal ones are
 * written, too: another caller may have changed them since they were read. */
static uint32_t set_in_registry(struct subject *of, const char *key, struct differences d)
{
    unsigned count = d.count + d.equal_count;
    struct key_step *steps = arena_alloc(of->arena, count * sizeof *steps);

    for (unsigned i = 0; i < count; i++)
        steps[i] = d.values[i].len > 0 || i >= d.count
                       ? (struct key_step){"set", key, d.values[i]}
                       : (struct key_step){"delete", key, {.name = d.values[i].name}};
    return store_write(of->session, steps, count, NULL);
}

static uint32_t try_set_properties(struct subject *of, enum property_set set, struct proplist list,
                                   uint64_t changed_index, bool only_check)
{
    struct proplist_builder present;
    struct differences d = {0};

    proplist_builder_init(&present, PROPLIST_WCHAR);
    uint32_t code = properties_get(of, set, &present);
    if (code == ERROR_SUCCESS)
        code = differences_find(of, set, list, &present, &d);
    proplist_builder_release(&present);
    if (code != ERROR_SUCCESS || d.count == 0)
        return code;

    if (set == PROPERTIES_PRIVATE && of->kind != HANDLE_RESOURCE)
        return only_check ? ERROR_SUCCESS : set_in_registry(of, properties_key(of), d);
    if (of->kind != HANDLE_NONE)
        return set_on_object(of, set, d, changed_index, only_check);
    if (of->type.agent == NULL)
        return ERROR_RESOURCE_PROPERTY_UNCHANGEABLE;
    return only_check ? ERROR_SUCCESS
                      : set_in_registry(of, key_path_of_type(of->type.name, of->arena), d);
}

/* Read the object again. A network's settings count as the cluster's, whose index is read first. */
static uint32_t subject_refresh(struct subject *of, uint64_t *ret_changed_index)
{
    const struct object o = subject_as_object(of);
    const struct value *cluster = NULL;
    uint32_t code = of->kind == HANDLE_NETWORK
                        ? object_look_up(of->session, HANDLE_CLUSTER, NULL, of->arena, &cluster)
                        : ERROR_SUCCESS;

    of->group = NULL;
    if (code == ERROR_SUCCESS)
        code = object_fetch(&o, of->arena, &of->answer);
    *ret_changed_index = value_number(cluster != NULL ? cluster : of->answer, "changed_index");
    return code;
}

uint32_t properties_set(struct subject *of, enum property_set set, struct proplist list,
                        bool only_check)
{
    uint64_t changed_index = value_number(of->answer, "changed_index");
    uint32_t code = ERROR_REVISION_MISMATCH;

    for (unsigned i = 0; code == ERROR_REVISION_MISMATCH && i < TRIES_MAX; i++) {
        code = i > 0 || of->kind == HANDLE_NETWORK ? subject_refresh(of, &changed_index)
                                                   : ERROR_SUCCESS;
        if (code == ERROR_SUCCESS)
            code = try_set_properties(of, set, list, changed_index, only_check);
    }
    return code;
}
