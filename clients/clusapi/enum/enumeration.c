/* Creates the enumerations of the Windows cluster API, and returns their items. */
#include "clients/clusapi/enum/enumeration.h"

#include "base/memory.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

static void enumeration_free(struct handled *h)
{
    struct enumeration *e = (struct enumeration *)h;

    arena_release(&e->arena);
    bytes_release(&e->items);
    free(e);
}

void *enumeration_open(enum handle_kind kind, const struct enumeration_request *r)
{
    struct object *o = handle_get(r->handle, r->kind);
    struct enumeration *e = xcalloc(1, sizeof *e);
    uint32_t code = ERROR_INVALID_HANDLE;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    e->handled = (struct handled){.kind = kind, .free = enumeration_free, .references = 1};
    if (o != NULL)
        code = r->types == 0 || (r->types & ~r->valid_types) != 0 ? ERROR_INVALID_PARAMETER
                                                                  : r->fill(e, o, r, &a);
    void *handle = code == ERROR_SUCCESS ? handle_new(&e->handled) : NULL;
    handled_release(e);
    handled_release(o);
    return handle_or_error(code, handle);
}

struct item *enumeration_add(struct enumeration *e, DWORD type, const char *id, const char *name)
{
    const struct item item = {
        .type = type, .id = arena_strdup(&e->arena, id), .name = arena_strdup(&e->arena, name)};

    bytes_append(&e->items, &item, sizeof item);
    return (struct item *)(void *)(e->items.data + e->items.len) - 1;
}

struct item *enumeration_add_object(struct enumeration *e, DWORD type, enum handle_kind kind,
                                    const struct value *object)
{
    return enumeration_add(e, type, format_id(object, kind, &e->arena), value_text(object, "name"));
}

void enumeration_add_all(struct enumeration *e, DWORD type, enum handle_kind kind,
                         const struct value *objects)
{
    VALUE_EACH (object, objects)
        enumeration_add_object(e, type, kind, object);
}

/* ---------------------------------------------------------------- reading */

static DWORD item_count(const struct enumeration *e)
{
    return (DWORD)(e->items.len / sizeof(struct item));
}

static DWORD get_item_count_of_handle(void *handle, enum handle_kind kind)
{
    struct enumeration *e = handle_get(handle, kind);
    DWORD count = e != NULL ? item_count(e) : 0;

    if (e == NULL)
        SetLastError(ERROR_INVALID_HANDLE);
    handled_release(e);
    return count;
}

static uint32_t item_find(const struct enumeration *e, DWORD index, const DWORD *size,
                          const struct item **ret)
{
    if (e == NULL)
        return ERROR_INVALID_HANDLE;
    if (index >= item_count(e))
        return ERROR_NO_MORE_ITEMS;
    *ret = (const struct item *)(const void *)e->items.data + index;
    return size != NULL ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER;
}

static DWORD get_item_name(void *handle, enum handle_kind kind, DWORD index, DWORD *ret_type,
                           WCHAR *name, DWORD *length)
{
    /* Accept a group enumeration too: pymscluster passes one to ClusterEnum on ERROR_MORE_DATA. */
    if (kind == HANDLE_CLUSTER_ENUM && handle_kind_of(handle) == HANDLE_GROUP_ENUM)
        kind = HANDLE_GROUP_ENUM;
    struct enumeration *e = handle_get(handle, kind);
    const struct item *item = NULL;
    uint32_t code = item_find(e, index, length, &item);

    if (code == ERROR_SUCCESS && ret_type != NULL)
        *ret_type = item->type;
    if (code == ERROR_SUCCESS)
        code = wide_copy_out(item->name, name, length);
    handled_release(e);
    return code;
}

/* The output of a Cluster*EnumEx() call: a structure, followed by the data that it points to. */
struct packing {
    struct bytes bytes;
    uintptr_t buffer;
};

/* Append bytes, and get the address that they will have in the caller's buffer. */
static void *pack_bytes_for_caller(struct packing *p, struct span span, DWORD *ret_size)
{
    uintptr_t at = p->buffer + p->bytes.len;

    bytes_append(&p->bytes, span.data, span.len);
    *ret_size = (DWORD)span.len;
    return span.len > 0 ? (void *)at : NULL; /* NOLINT(performance-no-int-to-ptr): see above. */
}

static WCHAR *pack_text_for_caller(struct packing *p, const char *text, DWORD *ret_size)
{
    [[gnu::cleanup(bytes_release)]] struct bytes wide = BYTES_INIT;

    wide_append(&wide, text);
    return pack_bytes_for_caller(p, (struct span){wide.data, wide.len}, ret_size);
}

static void pack_basic_enum_item(struct packing *p, const struct item *item)
{
    CLUSTER_ENUM_ITEM to = {.dwVersion = CLUSTER_ENUM_ITEM_VERSION, .dwType = item->type};

    bytes_append(&p->bytes, &to, sizeof to);
    to.lpszId = pack_text_for_caller(p, item->id, &to.cbId);
    to.lpszName = pack_text_for_caller(p, item->name, &to.cbName);
    memcpy(p->bytes.data, &to, sizeof to);
}

static void pack_group_enum_item(struct packing *p, const struct item *item)
{
    CLUSTER_GROUP_ENUM_ITEM to = {.dwVersion = CLUSTER_GROUP_ENUM_ITEM_VERSION,
                                  .state = (CLUSTER_GROUP_STATE)item->state};

    bytes_append(&p->bytes, &to, sizeof to);
    to.lpszId = pack_text_for_caller(p, item->id, &to.cbId);
    to.lpszName = pack_text_for_caller(p, item->name, &to.cbName);
    to.lpszOwnerNode = pack_text_for_caller(p, item->owner, &to.cbOwnerNode);
    to.pProperties = pack_bytes_for_caller(p, item->properties, &to.cbProperties);
    to.pRoProperties = pack_bytes_for_caller(p, item->read_only, &to.cbRoProperties);
    memcpy(p->bytes.data, &to, sizeof to);
}

static void pack_resource_enum_item(struct packing *p, const struct item *item)
{
    CLUSTER_RESOURCE_ENUM_ITEM to = {.dwVersion = CLUSTER_RESOURCE_ENUM_ITEM_VERSION};

    bytes_append(&p->bytes, &to, sizeof to);
    to.lpszId = pack_text_for_caller(p, item->id, &to.cbId);
    to.lpszName = pack_text_for_caller(p, item->name, &to.cbName);
    to.lpszOwnerGroupName = pack_text_for_caller(p, item->owner, &to.cbOwnerGroupName);
    to.lpszOwnerGroupId = pack_text_for_caller(p, item->owner_id, &to.cbOwnerGroupId);
    to.pProperties = pack_bytes_for_caller(p, item->properties, &to.cbProperties);
    to.pRoProperties = pack_bytes_for_caller(p, item->read_only, &to.cbRoProperties);
    memcpy(p->bytes.data, &to, sizeof to);
}

static DWORD copy_enum_item_out(void *handle, enum handle_kind kind, DWORD index, void *buffer,
                                DWORD *size,
                                void (*pack)(struct packing *p, const struct item *item))
{
    struct enumeration *e = handle_get(handle, kind);
    struct packing p = {.buffer = (uintptr_t)buffer};
    const struct item *item = NULL;
    uint32_t code = item_find(e, index, size, &item);

    if (code == ERROR_SUCCESS) {
        pack(&p, item);
        code = bytes_copy_out(p.bytes.data, p.bytes.len, buffer, *size, size);
    }
    if (code == ERROR_SUCCESS && buffer == NULL)
        code = ERROR_MORE_DATA;
    bytes_release(&p.bytes);
    handled_release(e);
    return code;
}

/* ------------------------------------------------------- the API's functions
 * Each family has the same three functions. */

static DWORD enumeration_close(void *handle, enum handle_kind kind)
{
    return handle_close(handle, kind) ? ERROR_SUCCESS : ERROR_INVALID_HANDLE;
}

#define COUNT_AND_CLOSE(count, close, handle_type, kind) \
    DWORD WINAPI count(handle_type handle)               \
    {                                                    \
        return get_item_count_of_handle(handle, kind);   \
    }                                                    \
    DWORD WINAPI close(handle_type handle)               \
    {                                                    \
        return enumeration_close(handle, kind);          \
    }

#define NAME_FAMILY(get, count, close, handle_type, kind)                                        \
    COUNT_AND_CLOSE(count, close, handle_type, kind)                                             \
    DWORD WINAPI get(handle_type handle, DWORD index, LPDWORD type, LPWSTR name, LPDWORD length) \
    {                                                                                            \
        return get_item_name(handle, kind, index, type, name, length);                           \
    }

#define ITEM_FAMILY(get, count, close, handle_type, kind, item_type, pack)          \
    COUNT_AND_CLOSE(count, close, handle_type, kind)                                \
    DWORD WINAPI get(handle_type handle, DWORD index, item_type item, LPDWORD size) \
    {                                                                               \
        return copy_enum_item_out(handle, kind, index, item, size, pack);           \
    }

NAME_FAMILY(ClusterEnum, ClusterGetEnumCount, ClusterCloseEnum, HCLUSENUM, HANDLE_CLUSTER_ENUM)
NAME_FAMILY(ClusterGroupEnum, ClusterGroupGetEnumCount, ClusterGroupCloseEnum, HGROUPENUM,
            HANDLE_GROUP_ENUM)
NAME_FAMILY(ClusterResourceEnum, ClusterResourceGetEnumCount, ClusterResourceCloseEnum, HRESENUM,
            HANDLE_RESOURCE_ENUM)
NAME_FAMILY(ClusterNodeEnum, ClusterNodeGetEnumCount, ClusterNodeCloseEnum, HNODEENUM,
            HANDLE_NODE_ENUM)
NAME_FAMILY(ClusterResourceTypeEnum, ClusterResourceTypeGetEnumCount, ClusterResourceTypeCloseEnum,
            HRESTYPEENUM, HANDLE_TYPE_ENUM)
NAME_FAMILY(ClusterNetworkEnum, ClusterNetworkGetEnumCount, ClusterNetworkCloseEnum, HNETWORKENUM,
            HANDLE_NETWORK_ENUM)
ITEM_FAMILY(ClusterEnumEx, ClusterGetEnumCountEx, ClusterCloseEnumEx, HCLUSENUMEX,
            HANDLE_CLUSTER_ENUM_EX, PCLUSTER_ENUM_ITEM, pack_basic_enum_item)
ITEM_FAMILY(ClusterNodeEnumEx, ClusterNodeGetEnumCountEx, ClusterNodeCloseEnumEx, HNODEENUMEX,
            HANDLE_NODE_ENUM_EX, PCLUSTER_ENUM_ITEM, pack_basic_enum_item)
ITEM_FAMILY(ClusterGroupEnumEx, ClusterGroupGetEnumCountEx, ClusterGroupCloseEnumEx, HGROUPENUMEX,
            HANDLE_GROUP_ENUM_EX, PCLUSTER_GROUP_ENUM_ITEM, pack_group_enum_item)
ITEM_FAMILY(ClusterResourceEnumEx, ClusterResourceGetEnumCountEx, ClusterResourceCloseEnumEx,
            HRESENUMEX, HANDLE_RESOURCE_ENUM_EX, PCLUSTER_RESOURCE_ENUM_ITEM,
            pack_resource_enum_item)

DWORD WINAPI ClusterGroupSetGetEnumCount(HGROUPSETENUM hGroupSetEnum)
{
    return get_item_count_of_handle(hGroupSetEnum, HANDLE_GROUP_SET_ENUM);
}

DWORD WINAPI ClusterGroupSetEnum(HGROUPSETENUM hGroupSetEnum, DWORD dwIndex, LPWSTR lpszName,
                                 LPDWORD lpcchName)
{
    return get_item_name(hGroupSetEnum, HANDLE_GROUP_SET_ENUM, dwIndex, NULL, lpszName, lpcchName);
}

DWORD WINAPI ClusterGroupSetCloseEnum(HGROUPSETENUM hGroupSetEnum)
{
    return enumeration_close(hGroupSetEnum, HANDLE_GROUP_SET_ENUM);
}

DWORD WINAPI ClusterNetInterfaceEnum(HNETINTERFACEENUM hNetInterfaceEnum, DWORD dwIndex,
                                     LPWSTR lpszName, LPDWORD lpcchName)
{
    return get_item_name(hNetInterfaceEnum, HANDLE_INTERFACE_ENUM, dwIndex, NULL, lpszName,
                         lpcchName);
}

DWORD WINAPI ClusterNetInterfaceCloseEnum(HNETINTERFACEENUM hNetInterfaceEnum)
{
    return enumeration_close(hNetInterfaceEnum, HANDLE_INTERFACE_ENUM);
}
