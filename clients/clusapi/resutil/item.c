/* One item of a property table: its value in a parameter block, its default and its range. */
#include "clients/clusapi/resutil/resutil.h"
#include "clients/clusapi/wide.h"

/* Get the size in bytes of a numeric property; 0 if the property is not numeric. */
static uint32_t numeric_property_size(const RESUTIL_PROPERTY_ITEM *item)
{
    switch (item->Format) {
    case CLUSPROP_FORMAT_WORD:
        return sizeof(WORD);
    case CLUSPROP_FORMAT_DWORD:
    case CLUSPROP_FORMAT_LONG:
        return sizeof(DWORD);
    case CLUSPROP_FORMAT_ULARGE_INTEGER:
    case CLUSPROP_FORMAT_LARGE_INTEGER:
    case CLUSPROP_FORMAT_FILETIME:
        return sizeof(ULONGLONG);
    default:
        return 0;
    }
}

static bool is_text(DWORD format)
{
    return format == CLUSPROP_FORMAT_SZ || format == CLUSPROP_FORMAT_EXPAND_SZ;
}

bool item_is_pointer(const RESUTIL_PROPERTY_ITEM *item)
{
    return numeric_property_size(item) == 0;
}

/* Wrap `data` as a value of the item's format. `len` is ignored for strings and numbers. */
static struct proplist_value make_item_value(const RESUTIL_PROPERTY_ITEM *item, const void *data,
                                             DWORD len)
{
    if (data == NULL)
        len = 0;
    else if (is_text(item->Format))
        len = (DWORD)((wcslen(data) + 1) * sizeof(WCHAR));
    else if (!item_is_pointer(item))
        len = numeric_property_size(item);
    return (struct proplist_value){CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, item->Format),
                                   len, data, PROPLIST_WCHAR};
}

struct proplist_value get_block_value(const RESUTIL_PROPERTY_ITEM *item, const BYTE *block)
{
    const void *data = block + item->Offset;
    DWORD len = 0;

    if (item_is_pointer(item))
        memcpy(&data, block + item->Offset, sizeof data);
    if (item_is_pointer(item) && !is_text(item->Format))
        memcpy(&len, block + item->Offset + sizeof data, sizeof len);
    return make_item_value(item, data, len);
}

struct proplist_value get_table_item_default(const RESUTIL_PROPERTY_ITEM *item)
{
    static const ULONGLONG zero = 0;

    if (item_is_pointer(item))
        return make_item_value(item, item->lpDefault, item->Minimum);
    if (numeric_property_size(item) < sizeof zero)
        return make_item_value(item, &item->Default, 0);
    /* The range structures of all three 64-bit formats begin with the default value. */
    return make_item_value(item, item->lpDefault != NULL ? item->lpDefault : &zero, 0);
}

uint32_t set_block_value(const RESUTIL_PROPERTY_ITEM *item, BYTE *block,
                         struct proplist_value value, bool frees)
{
    BYTE *at = block + item->Offset;

    if (!item_is_pointer(item)) {
        memmove(at, value.data, numeric_property_size(item));
        return ERROR_SUCCESS;
    }
    if (!frees)
        memset(at, 0, sizeof(void *));
    if (!is_text(item->Format))
        memcpy(at + sizeof(void *), &value.len, sizeof value.len);
    return local_alloc_replace(at, value.len > 0 ? value.data : NULL, value.len);
}

/* Map a number of `size` bytes to one that compares as unsigned in the same order. */
static uint64_t to_ordered_uint(const RESUTIL_PROPERTY_ITEM *item, const void *number,
                                uint32_t size)
{
    bool is_signed = item->Format == CLUSPROP_FORMAT_LONG ||
                     item->Format == CLUSPROP_FORMAT_LARGE_INTEGER ||
                     (item->Flags & RESUTIL_PROPITEM_SIGNED) != 0;
    uint64_t rank = 0;

    memcpy(&rank, number, size);
    return rank ^ (uint64_t)is_signed << (8 * size - 1);
}

uint32_t check_property_format_and_range(const RESUTIL_PROPERTY_ITEM *item,
                                         const struct proplist_value *value)
{
    const void *least = &item->Minimum, *most = &item->Maximum;
    uint32_t size = numeric_property_size(item);
    WORD format = LOWORD(value->syntax);

    if ((item->Flags & RESUTIL_PROPITEM_READ_ONLY) != 0 ||
        (format != item->Format && !(is_text(format) && is_text(item->Format))))
        return ERROR_INVALID_PARAMETER;
    if (size == 0 || (size == sizeof(ULONGLONG) && item->lpDefault == NULL))
        return ERROR_SUCCESS;
    if (size == sizeof(ULONGLONG)) {
        least = (const BYTE *)item->lpDefault + offsetof(RESUTIL_ULARGEINT_DATA, Minimum);
        most = (const BYTE *)item->lpDefault + offsetof(RESUTIL_ULARGEINT_DATA, Maximum);
    }
    uint64_t rank = to_ordered_uint(item, value->data, size);
    return rank >= to_ordered_uint(item, least, size) && rank <= to_ordered_uint(item, most, size)
               ? ERROR_SUCCESS
               : ERROR_INVALID_PARAMETER;
}

uint32_t item_add_to_property_list(const RESUTIL_PROPERTY_ITEM *item, struct proplist_value value,
                                   struct proplist_builder *list)
{
    struct proplist_value values[2] = {value};
    const char *name = NULL;
    WCHAR *expanded = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (value.len == 0)
        values[0] = make_item_value(item, L"",
                                    item->Format == CLUSPROP_FORMAT_MULTI_SZ ? sizeof(WCHAR) : 0);
    /* An EXPAND_SZ is followed by its expanded form. */
    if (item->Format == CLUSPROP_FORMAT_EXPAND_SZ) {
        expanded = ResUtilExpandEnvironmentStrings((const void *)values[0].data);
        values[1] = make_item_value(item, expanded, 0);
        values[1].syntax = PROPLIST_EXPANDED_SZ;
    }
    uint32_t code = wide_to_utf8(item->Name, PROPLIST_BYTES_MAX, &a, &name);
    if (code == ERROR_SUCCESS)
        code = proplist_add_values(list, name, values, expanded != NULL ? 2 : 1);
    LocalFree(expanded);
    return code;
}

const RESUTIL_PROPERTY_ITEM *item_find(const RESUTIL_PROPERTY_ITEM *table, const char *name)
{
    for (; table != NULL && table->Name != NULL; table++)
        if (proplist_text_equal(table->Name, wcslen(table->Name) * sizeof(WCHAR), PROPLIST_WCHAR,
                                name))
            return table;
    return NULL;
}
