/* Opens the enumerations of all groups and of all resources, whose items have properties. */
#include "clients/clusapi/answer.h"
#include "clients/clusapi/control/properties.h"
#include "clients/clusapi/enum/enumeration.h"
#include "clients/clusapi/listing.h"
#include "clients/clusapi/wide.h"

/* A query: the properties that the caller asks for. */
struct query {
    enum property_set set;
    LPCWSTR multi_sz;
    DWORD size;
    const char **names; /* The property names, ending with NULL. */
    unsigned count;
};

static uint32_t parse_requested_properties(struct query *w, struct arena *a)
{
    size_t len = w->multi_sz != NULL ? w->size / sizeof(WCHAR) : 0;

    w->names = arena_alloc(a, (len / 2 + 1) * sizeof *w->names);
    for (size_t at = 0; at < len && w->multi_sz[at] != L'\0';) {
        size_t end = at + wcsnlen(w->multi_sz + at, len - at);

        if (end == len || wide_to_utf8(w->multi_sz + at, PROPLIST_BYTES_MAX, a,
                                       &w->names[w->count++]) != ERROR_SUCCESS)
            return ERROR_INVALID_PARAMETER;
        at = end + 1;
    }
    return ERROR_SUCCESS;
}

static uint32_t fetch_requested_properties(const struct query *w, struct subject *of,
                                           struct enumeration *e, struct span *ret)
{
    struct proplist_builder all, picked;

    if (w->count == 0)
        return ERROR_SUCCESS;
    proplist_builder_init(&all, PROPLIST_WCHAR);
    proplist_builder_init(&picked, PROPLIST_WCHAR);
    bool wants_all = strcmp(w->names[0], "*") == 0;
    uint32_t code = properties_get(of, w->set, wants_all ? &picked : &all);
    if (code == ERROR_SUCCESS && !wants_all && pick_properties(&all, w->names, &picked) < w->count)
        code = ERROR_INVALID_PARAMETER;
    *ret = (struct span){
        memcpy(arena_alloc(&e->arena, picked.bytes.len), picked.bytes.data, picked.bytes.len),
        picked.bytes.len};
    proplist_builder_release(&all);
    proplist_builder_release(&picked);
    return code;
}

static uint32_t add_item_with_properties(struct enumeration *e, struct subject *of,
                                         const struct query queries[2])
{
    struct item *item = enumeration_add_object(e, 0, of->kind, of->answer);

    item->state = (int)value_number(of->answer, "state_code");
    item->owner = arena_printf(&e->arena, "%s",
                               value_text(of->answer, of->group != NULL ? "group" : "owner"));
    item->owner_id = format_id(of->group, HANDLE_GROUP, &e->arena);
    uint32_t code = fetch_requested_properties(&queries[0], of, e, &item->properties);
    return code != ERROR_SUCCESS ? code
                                 : fetch_requested_properties(&queries[1], of, e, &item->read_only);
}

/* The list of groups lacks their properties, so group.get is called if any are requested. */
static uint32_t add_group_item(struct enumeration *e, struct session *s, const struct value *listed,
                               const struct query queries[2])
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct subject of = {.session = s, .kind = HANDLE_GROUP, .answer = listed, .arena = &a};
    uint32_t code = ERROR_SUCCESS;

    if (queries[0].count + queries[1].count > 0)
        code = object_look_up(s, HANDLE_GROUP, value_text(listed, "name"), &a, &of.answer);
    if (code == ERROR_SUCCESS)
        code = add_item_with_properties(e, &of, queries);
    return code == ERROR_GROUP_NOT_FOUND ? ERROR_SUCCESS : code; /* Skip a just deleted group. */
}

static uint32_t add_resource_items(struct enumeration *e, struct session *s,
                                   const struct value *groups, const struct query queries[2],
                                   struct arena *a)
{
    /* Share `of` among all resources, to fetch only one type: common properties do not vary. */
    struct subject of = {.session = s, .kind = HANDLE_RESOURCE, .arena = a};
    const struct value *all = NULL;
    uint32_t code = list_objects(s, HANDLE_RESOURCE,
                                 queries[0].count > 0 ? LISTING_ALL : LISTING_STATES, a, &all);
    uint32_t at = 0;

    for (uint32_t i = 0; code == ERROR_SUCCESS && i < array_length(all); i++) {
        const char *group = value_text(&all->items[i], "group");
        uint32_t from = at;

        /* The resource list is in the same group order as the group list. */
        while (at < array_length(groups) && !text_field_is(&groups->items[at], "name", group))
            at++;
        of.answer = &all->items[i];
        if (at < array_length(groups)) {
            of.group = &groups->items[at];
        } else { /* The group was made or renamed after its list was read. */
            at = from;
            code = object_look_up(s, HANDLE_GROUP, group, a, &of.group);
        }
        if (code == ERROR_SUCCESS)
            code = add_item_with_properties(e, &of, queries);
        else if (code == ERROR_GROUP_NOT_FOUND)
            code = ERROR_SUCCESS;
    }
    return code;
}

static uint32_t list_groups_or_resources(struct enumeration *e, const struct object *o,
                                         const struct enumeration_request *r, struct arena *a)
{
    struct query queries[2];
    const struct value *groups = NULL;

    memcpy(queries, r->more, sizeof queries);
    uint32_t code = parse_requested_properties(&queries[0], a);
    if (code == ERROR_SUCCESS)
        code = parse_requested_properties(&queries[1], a);
    if (code == ERROR_SUCCESS)
        code = list_objects(o->session, HANDLE_GROUP, LISTING_STATES, a, &groups);
    if (code == ERROR_SUCCESS && r->types == CLUSTER_ENUM_RESOURCE)
        return add_resource_items(e, o->session, groups, queries, a);
    for (uint32_t i = 0; code == ERROR_SUCCESS && i < array_length(groups); i++)
        code = add_group_item(e, o->session, &groups->items[i], queries);
    return code;
}

static void *open_property_enum(HCLUSTER cluster, DWORD type, LPCWSTR common, DWORD common_size,
                                LPCWSTR read_only, DWORD read_only_size, DWORD flags)
{
    const struct query queries[] = {
        {.set = PROPERTIES_COMMON, .multi_sz = common, .size = common_size},
        {.set = PROPERTIES_READ_ONLY, .multi_sz = read_only, .size = read_only_size}};

    if (flags != 0)
        return handle_or_error(ERROR_INVALID_PARAMETER, NULL);
    return enumeration_open(type == CLUSTER_ENUM_GROUP ? HANDLE_GROUP_ENUM_EX
                                                       : HANDLE_RESOURCE_ENUM_EX,
                            &(struct enumeration_request){cluster, HANDLE_CLUSTER, type, type,
                                                          queries, list_groups_or_resources});
}

HGROUPENUMEX WINAPI ClusterGroupOpenEnumEx(HCLUSTER hCluster, LPCWSTR lpszProperties,
                                           DWORD cbProperties, LPCWSTR lpszRoProperties,
                                           DWORD cbRoProperties, DWORD dwFlags)
{
    return open_property_enum(hCluster, CLUSTER_ENUM_GROUP, lpszProperties, cbProperties,
                              lpszRoProperties, cbRoProperties, dwFlags);
}

HRESENUMEX WINAPI ClusterResourceOpenEnumEx(HCLUSTER hCluster, LPCWSTR lpszProperties,
                                            DWORD cbProperties, LPCWSTR lpszRoProperties,
                                            DWORD cbRoProperties, DWORD dwFlags)
{
    return open_property_enum(hCluster, CLUSTER_ENUM_RESOURCE, lpszProperties, cbProperties,
                              lpszRoProperties, cbRoProperties, dwFlags);
}
