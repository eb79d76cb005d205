#include "clients/clusapi/listing.h"

#include "clients/clusapi/answer.h"
#include "clients/clusapi/session.h"

enum { PAGE_ITEMS = 1000, NETWORKS_LEVEL = 3 };

/* Make an array of the values that were appended to `items`, and release `items`. */
static const struct value *array_finish(struct bytes *items, struct arena *a)
{
    struct value *array = arena_alloc(a, sizeof *array);

    *array = (struct value){.type = VALUE_ARRAY, .len = (uint32_t)(items->len / sizeof *array)};
    if (items->len > 0)
        array->items = memcpy(arena_alloc(a, items->len), items->data, items->len);
    bytes_release(items);
    return array;
}

static void array_append(struct bytes *items, const struct value *array)
{
    if (answer_count(array) > 0)
        bytes_append(items, array->items, array->len * sizeof *array->items);
}

/* Read a list page by page: the whole of a large cluster does not fit into one answer. */
static uint32_t pages_append(struct session *s, const char *method, enum listing_detail detail,
                             struct arena *a, struct bytes *items)
{
    static const char *const details[] = {"name", "state", "all"};
    const char *after = "";
    uint32_t code;

    do {
        const struct value *page = NULL;
        struct params more;

        params_init(&more);
        sink_uint(params_add(&more, "limit"), PAGE_ITEMS);
        sink_str(params_add(&more, "detail"), details[detail]);
        if (after[0] != '\0')
            sink_str(params_add(&more, "after"), after);
        code = session_call(s, &(struct call){.method = method, .more = &more}, a, &page);
        params_release(&more);
        if (code != ERROR_SUCCESS)
            break;
        /* A node that knows no pages answers with the whole list. */
        array_append(items, page->type == VALUE_ARRAY ? page : value_get(page, "items"));
        after = answer_text(page, "next");
    } while (after[0] != '\0');
    return code;
}

static uint32_t networks_append(struct session *s, enum handle_kind kind, struct arena *a,
                                struct bytes *items)
{
    const struct value *networks = NULL;
    uint32_t code = session_call(s, &(struct call){.method = "network.list"}, a, &networks);

    if (code != ERROR_SUCCESS)
        return session_lacks_level(s, NETWORKS_LEVEL, code) ? ERROR_SUCCESS : code;
    if (kind == HANDLE_NETWORK)
        array_append(items, networks);
    for (uint32_t i = 0; kind == HANDLE_INTERFACE && i < answer_count(networks); i++)
        array_append(items, value_get(&networks->items[i], "interfaces"));
    return ERROR_SUCCESS;
}

uint32_t listing_get(struct session *s, enum handle_kind kind, enum listing_detail detail,
                     struct arena *a, const struct value **ret)
{
    struct bytes items = BYTES_INIT;

    if (kind == HANDLE_NODE)
        return session_call(s, &(struct call){.method = "node.list"}, a, ret);
    uint32_t code = kind == HANDLE_GROUP      ? pages_append(s, "group.list", detail, a, &items)
                    : kind == HANDLE_RESOURCE ? pages_append(s, "resource.list", detail, a, &items)
                                              : networks_append(s, kind, a, &items);
    const struct value *array = array_finish(&items, a);

    if (code == ERROR_SUCCESS)
        *ret = array;
    return code;
}

uint32_t listing_possible_owners(struct session *s, const struct value *resource, struct arena *a,
                                 const struct value **ret)
{
    const struct value *possible = value_get_array(resource, "possible"), *nodes = NULL;
    uint32_t code = listing_get(s, HANDLE_NODE, LISTING_ALL, a, &nodes);
    struct bytes items = BYTES_INIT;

    for (uint32_t i = 0; i < answer_count(nodes); i++) {
        const struct value *n = &nodes->items[i];

        if (possible != NULL ? value_has_str(possible, answer_text(n, "name"))
                             : !value_is_true(n, "witness"))
            bytes_append(&items, n, sizeof *n);
    }
    *ret = array_finish(&items, a);
    return code;
}

uint32_t listing_cluster_name(struct session *s, struct arena *a, const char **ret)
{
    static const struct call call = {.method = "cluster.status", .stale = true};
    const struct value *status = NULL;
    uint32_t code = session_call(s, &call, a, &status);

    if (code == ERROR_SUCCESS)
        *ret = answer_text(status, "name");
    return code;
}

FILETIME filetime_of_stamp(uint64_t stamp_ms)
{
    const uint64_t ms_from_1601_to_1970 = UINT64_C(11644473600000);
    uint64_t ticks = (stamp_ms + ms_from_1601_to_1970) * 10000;

    return (FILETIME){.dwLowDateTime = (DWORD)ticks, .dwHighDateTime = (DWORD)(ticks >> 32)};
}
