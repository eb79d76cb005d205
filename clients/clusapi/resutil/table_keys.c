/* Reads the properties of a table from a key of the registry, and writes them to it. */
#include "base/text.h"
#include "clients/clusapi/control/properties.h"
#include "clients/clusapi/registry/view.h"
#include "clients/clusapi/resutil/resutil.h"
#include "clients/clusapi/wide.h"
#include "clients/common/tree.h"

/* Selects the properties that are in a property table, or those that are not. */
enum { KNOWN = 1, UNKNOWN = 2 };

static uint32_t get_item_registry_location(const struct object *key,
                                           const RESUTIL_PROPERTY_ITEM *item, struct arena *a,
                                           struct key_step *ret)
{
    *ret = (struct key_step){.does = "set"};
    uint32_t code = make_key_path(key, item->KeyName, a, &ret->key);

    return code != ERROR_SUCCESS ? code
                                 : wide_to_utf8(item->Name, NAME_BYTES_MAX, a, &ret->value.name);
}

/* Read a property from the registry; if missing, get its default and ERROR_FILE_NOT_FOUND. */
static uint32_t item_read(HKEY handle, const RESUTIL_PROPERTY_ITEM *item, struct arena *a,
                          struct proplist_value *ret)
{
    struct object *key = handle_get(handle, HANDLE_KEY);
    struct key_step read = {0};
    uint32_t code =
        key != NULL ? get_item_registry_location(key, item, a, &read) : ERROR_INVALID_HANDLE;

    *ret = get_table_item_default(item);
    if (code == ERROR_SUCCESS && (item->Flags & RESUTIL_PROPITEM_IN_MEMORY) == 0)
        code = key_read(key->session, &read, 1, a);
    handled_release(key);
    if (code != ERROR_SUCCESS || read.value.data == NULL)
        return code != ERROR_SUCCESS ? code : ERROR_FILE_NOT_FOUND;
    uint32_t type = key_value_of_property("", ret).type;
    if ((read.value.type != type && !(type == REG_EXPAND_SZ && read.value.type == REG_SZ)) ||
        (!item_is_pointer(item) && read.value.len != ret->len))
        return ERROR_INVALID_DATA;
    if (type == REG_SZ || type == REG_EXPAND_SZ) /* Add the NUL that a stored string may lack. */
        read.value = key_value_of_text("", key_value_text(&read.value, "", a), a);
    ret->data = read.value.data;
    ret->len = (uint32_t)read.value.len;
    return ERROR_SUCCESS;
}

/* ---------------------------------------------------------------- reading */

static uint32_t add_property_from_registry(HKEY key, const RESUTIL_PROPERTY_ITEM *item,
                                           struct proplist_builder *list)
{
    struct proplist_value value;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = item != NULL ? item_read(key, item, &a, &value) : ERROR_BAD_ARGUMENTS;

    if (code == ERROR_SUCCESS || code == ERROR_FILE_NOT_FOUND)
        code = item_add_to_property_list(item, value, list);
    return code;
}

/* Append to `list` the values of a registry key that are not in `table` (NULL is fine). */
static uint32_t add_values_not_in_table(HKEY handle, const RESUTIL_PROPERTY_ITEM *table,
                                        struct proplist_builder *list)
{
    struct object *key = handle_get(handle, HANDLE_KEY);
    struct key_content content = {0};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code =
        key != NULL ? key_list(key->session, key->name, &a, &content) : ERROR_INVALID_HANDLE;

    for (unsigned i = 0; code == ERROR_SUCCESS && i < content.value_count; i++) {
        struct key_step read = {.key = key->name, .value.name = content.values[i].name};

        if (item_find(table, read.value.name) == NULL)
            code = key_read(key->session, &read, 1, &a);
        if (read.value.data != NULL)
            key_value_add_to_list(&read.value, list);
    }
    handled_release(key);
    return code;
}

static DWORD get_property_list(HKEY key, const RESUTIL_PROPERTY_ITEM *table, unsigned parts,
                               void *buffer, DWORD size, DWORD *ret_returned, DWORD *ret_required)
{
    uint32_t code = table != NULL || parts == UNKNOWN ? ERROR_SUCCESS : ERROR_BAD_ARGUMENTS;
    struct proplist_builder list;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    for (const RESUTIL_PROPERTY_ITEM *item = table; code == 0 && item != NULL && item->Name != NULL;
         item++)
        code = add_property_from_registry(key, item, &list);
    if (code == ERROR_SUCCESS && (parts & UNKNOWN) != 0)
        code = add_values_not_in_table(key, table, &list);
    code = copy_out_with_size(code, &list.bytes, buffer, size, ret_returned, ret_required);
    proplist_builder_release(&list);
    return code;
}

DWORD WINAPI ResUtilGetProperties(HKEY key, const PRESUTIL_PROPERTY_ITEM table, PVOID buffer,
                                  DWORD size, LPDWORD ret_returned, LPDWORD ret_required)
{
    return get_property_list(key, table, KNOWN, buffer, size, ret_returned, ret_required);
}

DWORD WINAPI ResUtilGetAllProperties(HKEY key, const PRESUTIL_PROPERTY_ITEM table, PVOID buffer,
                                     DWORD size, LPDWORD ret_returned, LPDWORD ret_required)
{
    return get_property_list(key, table, KNOWN | UNKNOWN, buffer, size, ret_returned, ret_required);
}

DWORD WINAPI ResUtilGetPrivateProperties(HKEY key, PVOID buffer, DWORD size, LPDWORD ret_returned,
                                         LPDWORD ret_required)
{
    return get_property_list(key, NULL, UNKNOWN, buffer, size, ret_returned, ret_required);
}

/* Extend the property list of an earlier call, which has *returned bytes in `buffer`. If that list
 * did not fit, *required has its size on input. */
DWORD WINAPI ResUtilAddUnknownProperties(HKEY key, const PRESUTIL_PROPERTY_ITEM table, PVOID buffer,
                                         DWORD size, LPDWORD returned, LPDWORD required)
{
    struct proplist_builder list;
    bool has_list = buffer != NULL && *returned >= sizeof(DWORD) && *returned <= size;
    DWORD missing = !has_list && *required > sizeof(DWORD) ? *required - (DWORD)sizeof(DWORD) : 0;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    if (has_list) {
        bytes_clear(&list.bytes);
        bytes_append(&list.bytes, buffer, wide_list_size(buffer, *returned));
    }
    uint32_t code = add_values_not_in_table(key, table, &list);
    code =
        copy_out_with_size(code, &list.bytes, buffer, missing > 0 ? 0 : size, returned, required);
    *required += missing;
    proplist_builder_release(&list);
    return code;
}

DWORD WINAPI ResUtilEnumPrivateProperties(HKEY key, LPWSTR buffer, DWORD size, LPDWORD ret_returned,
                                          LPDWORD ret_required)
{
    [[gnu::cleanup(bytes_release)]] struct bytes names = BYTES_INIT;
    struct proplist_builder list;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    uint32_t code = add_values_not_in_table(key, NULL, &list);
    append_property_names(&list, &names);
    code = copy_out_with_size(code, &names, buffer, size, ret_returned, ret_required);
    proplist_builder_release(&list);
    return code;
}

DWORD WINAPI ResUtilGetPropertySize(HKEY key, const PRESUTIL_PROPERTY_ITEM item, LPDWORD total,
                                    LPDWORD count)
{
    struct proplist_builder list;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    uint32_t code = add_property_from_registry(key, item, &list);
    if (code == ERROR_SUCCESS) {
        *total += (DWORD)(list.bytes.len - sizeof(DWORD));
        *count += 1;
    }
    proplist_builder_release(&list);
    return code;
}

DWORD WINAPI ResUtilGetProperty(HKEY key, const PRESUTIL_PROPERTY_ITEM item, PVOID *at,
                                LPDWORD left)
{
    struct proplist_builder list;
    DWORD len = 0;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    uint32_t code = add_property_from_registry(key, item, &list);
    if (code == ERROR_SUCCESS)
        code = bytes_copy_out(list.bytes.data + sizeof(DWORD), list.bytes.len - sizeof(DWORD), *at,
                              *left, &len);
    if (code == ERROR_SUCCESS && *at != NULL) {
        *at = (BYTE *)*at + len;
        *left -= len;
    }
    proplist_builder_release(&list);
    return code;
}

DWORD WINAPI ResUtilGetPropertiesToParameterBlock(HKEY key, const PRESUTIL_PROPERTY_ITEM table,
                                                  LPBYTE block, BOOL checks_required,
                                                  LPWSTR *ret_faulty)
{
    uint32_t code = table != NULL && block != NULL ? ERROR_SUCCESS : ERROR_BAD_ARGUMENTS;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    for (const RESUTIL_PROPERTY_ITEM *item = table; code == 0 && item->Name != NULL; item++) {
        struct proplist_value value;

        if ((item->Flags & RESUTIL_PROPITEM_IN_MEMORY) != 0)
            continue;
        code = item_read(key, item, &a, &value);
        if (code == ERROR_FILE_NOT_FOUND)
            code = checks_required && (item->Flags & RESUTIL_PROPITEM_REQUIRED) != 0
                       ? ERROR_INVALID_DATA
                       : ERROR_SUCCESS;
        if (code == ERROR_SUCCESS)
            code = set_block_value(item, block, value, true);
        if (ret_faulty != NULL)
            *ret_faulty = code != ERROR_SUCCESS ? item->Name : NULL;
    }
    return code;
}

/* ---------------------------------------------------------------- writing */

static bool values_differ(const struct key_value *a, const struct key_value *b)
{
    if (a->data == NULL || b->data == NULL)
        return a->data != b->data;
    return a->type != b->type || a->len != b->len || memcmp(a->data, b->data, a->len) != 0;
}

/* The values that one call writes below a key. They are collected first, and written together. */
struct update {
    struct object *key;
    bool forces; /* Write a value even if the key has it already. */
    struct key_step *steps;
    unsigned count;
    struct arena arena;
};

static uint32_t begin_registry_update(struct update *u, HKEY key, bool forces)
{
    *u = (struct update){.forces = forces};
    return object_get_for_change(key, HANDLE_KEY, &u->key);
}

/* Write the collected registry values if `code` is 0, and release `u`. */
static uint32_t commit_registry_update(struct update *u, uint32_t code)
{
    if (code == ERROR_SUCCESS)
        code = key_write_all(u->key->session, u->key->name, u->steps, u->count);
    arena_release(&u->arena);
    handled_release(u->key);
    return code;
}

/* Queue a registry write, or a deletion if `value` is empty. `item` gives the key and name. */
static uint32_t queue_value_write(struct update *u, const RESUTIL_PROPERTY_ITEM *item,
                                  const struct proplist_value *value)
{
    struct key_step step = {0};
    uint32_t code = get_item_registry_location(u->key, item, &u->arena, &step);
    struct key_step had = step;

    if (code == ERROR_SUCCESS)
        code = key_read(u->key->session, &had, 1, &u->arena);
    if (code != ERROR_SUCCESS)
        return code;
    if (value->len > 0)
        step.value = key_value_of_property(step.value.name, value);
    else
        step.does = "delete";
    for (unsigned i = u->count; i-- > 0;) /* Of two writes to one registry value, the later wins. */
        if (name_equal(u->steps[i].key, step.key) &&
            name_equal(u->steps[i].value.name, step.value.name))
            u->steps[i] = u->steps[--u->count];
    if (values_differ(&had.value, &step.value) || (u->forces && value->len > 0)) {
        u->steps = tree_grow_array(&u->arena, u->steps, u->count, sizeof step);
        u->steps[u->count++] = step;
    }
    return ERROR_SUCCESS;
}

/* Queue registry writes for a list's properties in `table` (KNOWN), outside it, or both. */
static uint32_t queue_property_list_writes(struct update *u, const RESUTIL_PROPERTY_ITEM *table,
                                           unsigned parts, const void *list, DWORD size)
{
    struct proplist_property p;
    struct proplist all = {0};
    uint32_t code = size > 0 ? wide_list_open(list, size, &all) : ERROR_INVALID_DATA;

    while (code == ERROR_SUCCESS && proplist_next(&all, &p)) {
        const char *name = proplist_name(&p, &u->arena);
        const RESUTIL_PROPERTY_ITEM *item = item_find(table, name);

        if (item == NULL && (parts & UNKNOWN) != 0) {
            code = queue_value_write(
                u, &(RESUTIL_PROPERTY_ITEM){.Name = wide_from_utf8(name, &u->arena)}, &p.value);
        } else if (item != NULL && (parts & KNOWN) != 0 &&
                   (item->Flags & RESUTIL_PROPITEM_IN_MEMORY) == 0) {
            p.value.syntax = get_table_item_default(item).syntax;
            code = queue_value_write(u, item, &p.value);
        }
    }
    return code;
}

static uint32_t write_property_list(HKEY key, const RESUTIL_PROPERTY_ITEM *table, unsigned parts,
                                    const void *list, DWORD size, bool forces)
{
    struct update u;
    uint32_t code = begin_registry_update(&u, key, forces);

    if (code == ERROR_SUCCESS)
        code = queue_property_list_writes(&u, table, parts, list, size);
    return commit_registry_update(&u, code);
}

DWORD WINAPI ResUtilSetPropertyTableEx(HKEY key, const PRESUTIL_PROPERTY_ITEM table, PVOID reserved,
                                       BOOL allows_unknown, const PVOID list, DWORD size,
                                       BOOL forces, LPBYTE block)
{
    DWORD code = ResUtilVerifyPropertyTable(table, reserved, allows_unknown, list, size, NULL);

    if (code == ERROR_SUCCESS)
        code = write_property_list(key, table, KNOWN | UNKNOWN, list, size, forces);
    if (code == ERROR_SUCCESS)
        code = ResUtilVerifyPropertyTable(table, reserved, allows_unknown, list, size, block);
    return code;
}

DWORD WINAPI ResUtilSetPropertyTable(HKEY key, const PRESUTIL_PROPERTY_ITEM table, PVOID reserved,
                                     BOOL allows_unknown, const PVOID list, DWORD size,
                                     LPBYTE block)
{
    return ResUtilSetPropertyTableEx(key, table, reserved, allows_unknown, list, size, FALSE,
                                     block);
}

DWORD WINAPI ResUtilSetPropertyParameterBlockEx(HKEY key, const PRESUTIL_PROPERTY_ITEM table, PVOID,
                                                const LPBYTE from, const PVOID list, DWORD size,
                                                BOOL forces, LPBYTE to)
{
    struct update u;

    if (table == NULL || from == NULL)
        return ERROR_BAD_ARGUMENTS;
    uint32_t code = begin_registry_update(&u, key, forces);
    for (const RESUTIL_PROPERTY_ITEM *item = table; code == 0 && item->Name != NULL; item++) {
        struct proplist_value value = get_block_value(item, from);

        if ((item->Flags & (RESUTIL_PROPITEM_IN_MEMORY | RESUTIL_PROPITEM_READ_ONLY)) == 0)
            code = queue_value_write(&u, item, &value);
    }
    if (code == ERROR_SUCCESS && list != NULL)
        code = queue_property_list_writes(&u, table, UNKNOWN, list, size);
    code = commit_registry_update(&u, code);
    for (const RESUTIL_PROPERTY_ITEM *item = table; code == 0 && item->Name != NULL; item++) {
        struct proplist_value value = get_block_value(item, from);

        if (to != NULL && get_block_value(item, to).data != value.data)
            code = set_block_value(item, to, value, true);
    }
    return code;
}

DWORD WINAPI ResUtilSetPropertyParameterBlock(HKEY key, const PRESUTIL_PROPERTY_ITEM table,
                                              PVOID reserved, const LPBYTE from, const PVOID list,
                                              DWORD size, LPBYTE to)
{
    return ResUtilSetPropertyParameterBlockEx(key, table, reserved, from, list, size, FALSE, to);
}

DWORD WINAPI ResUtilSetUnknownProperties(HKEY key, const PRESUTIL_PROPERTY_ITEM table,
                                         const PVOID list, DWORD size)
{
    return write_property_list(key, table, UNKNOWN, list, size, false);
}

DWORD WINAPI ResUtilSetPrivatePropertyList(HKEY key, const PVOID list, DWORD size)
{
    return write_property_list(key, NULL, UNKNOWN, list, size, false);
}
