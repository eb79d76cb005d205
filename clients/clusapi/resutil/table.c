/* Property tables, parameter blocks and property lists, without the registry. */
#include "clients/clusapi/control/properties.h"
#include "clients/clusapi/resutil/resutil.h"
#include "clients/clusapi/wide.h"

DWORD WINAPI ResUtilEnumProperties(const PRESUTIL_PROPERTY_ITEM table, LPWSTR buffer, DWORD size,
                                   LPDWORD ret_returned, LPDWORD ret_required)
{
    [[gnu::cleanup(bytes_release)]] struct bytes names = BYTES_INIT;

    for (const RESUTIL_PROPERTY_ITEM *item = table; item != NULL && item->Name != NULL; item++)
        bytes_append(&names, item->Name, (wcslen(item->Name) + 1) * sizeof(WCHAR));
    wide_append(&names, "");
    return copy_out_with_size(table != NULL ? ERROR_SUCCESS : ERROR_BAD_ARGUMENTS, &names, buffer,
                              size, ret_returned, ret_required);
}

DWORD WINAPI ResUtilGetPropertyFormats(const PRESUTIL_PROPERTY_ITEM table, PVOID buffer, DWORD size,
                                       LPDWORD ret_returned, LPDWORD ret_required)
{
    uint32_t code = table != NULL ? ERROR_SUCCESS : ERROR_BAD_ARGUMENTS;
    struct proplist_builder formats;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    proplist_builder_init(&formats, PROPLIST_WCHAR);
    for (const RESUTIL_PROPERTY_ITEM *item = table; code == 0 && item->Name != NULL; item++) {
        const char *name = "";

        code = wide_to_utf8(item->Name, PROPLIST_BYTES_MAX, &a, &name);
        add_property_format(&formats, name, (WORD)item->Format);
    }
    code = copy_out_with_size(code, &formats.bytes, buffer, size, ret_returned, ret_required);
    proplist_builder_release(&formats);
    return code;
}

DWORD WINAPI ResUtilPropertyListFromParameterBlock(const PRESUTIL_PROPERTY_ITEM table, PVOID buffer,
                                                   LPDWORD size, const LPBYTE block,
                                                   LPDWORD ret_returned, LPDWORD ret_required)
{
    uint32_t code = table != NULL && size != NULL && block != NULL ? 0 : ERROR_BAD_ARGUMENTS;
    struct proplist_builder list;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    for (const RESUTIL_PROPERTY_ITEM *item = table; code == 0 && item->Name != NULL; item++)
        code = item_add_to_property_list(item, get_block_value(item, block), &list);
    code = copy_out_with_size(code, &list.bytes, buffer, size != NULL ? *size : 0, ret_returned,
                              ret_required);
    proplist_builder_release(&list);
    return code == ERROR_SUCCESS && buffer == NULL ? ERROR_MORE_DATA : code;
}

DWORD WINAPI ResUtilVerifyPrivatePropertyList(const PVOID list, DWORD size)
{
    struct proplist properties;

    return size > 0 ? wide_list_open(list, size, &properties) : ERROR_INVALID_DATA;
}

DWORD WINAPI ResUtilVerifyPropertyTable(const PRESUTIL_PROPERTY_ITEM table, PVOID,
                                        BOOL allows_unknown, const PVOID list, DWORD size,
                                        LPBYTE block)
{
    struct proplist_property p;
    struct proplist all = {0};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (table == NULL)
        return ERROR_BAD_ARGUMENTS;
    uint32_t code = size > 0 ? wide_list_open(list, size, &all) : ERROR_INVALID_DATA;
    for (struct proplist left = all; code == ERROR_SUCCESS && proplist_next(&left, &p);) {
        const RESUTIL_PROPERTY_ITEM *item = item_find(table, proplist_name(&p, &a));

        if (item != NULL)
            code = check_property_format_and_range(item, &p.value);
        else if (!allows_unknown)
            code = ERROR_INVALID_PARAMETER;
    }
    /* Change the parameter block only if the whole list is valid. */
    while (code == ERROR_SUCCESS && block != NULL && proplist_next(&all, &p)) {
        const RESUTIL_PROPERTY_ITEM *item = item_find(table, proplist_name(&p, &a));

        if (item != NULL)
            code = set_block_value(item, block, p.value, true);
    }
    return code;
}

DWORD WINAPI ResUtilDupParameterBlock(LPBYTE to, const LPBYTE from,
                                      const PRESUTIL_PROPERTY_ITEM table)
{
    uint32_t code = to != NULL && from != NULL && table != NULL ? 0 : ERROR_BAD_ARGUMENTS;

    /* Programs pass an uninitialized parameter block, so its old pointers must not be freed. */
    for (const RESUTIL_PROPERTY_ITEM *item = table; code == 0 && item->Name != NULL; item++)
        code = set_block_value(item, to, get_block_value(item, from), false);
    return code;
}

VOID WINAPI ResUtilFreeParameterBlock(LPBYTE block, const LPBYTE kept,
                                      const PRESUTIL_PROPERTY_ITEM table)
{
    for (const RESUTIL_PROPERTY_ITEM *item = table; item->Name != NULL; item++)
        if (item_is_pointer(item) &&
            (kept == NULL || get_block_value(item, kept).data != get_block_value(item, block).data))
            (void)set_block_value(item, block, (struct proplist_value){0}, true);
}
