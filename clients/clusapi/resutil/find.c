/* The ResUtil functions that read values from a caller's Windows property list. */
#include "clients/clusapi/resutil/resutil.h"
#include "clients/clusapi/wide.h"

/* Find the first value of a property that has `syntax`. Returns 0, ERROR_FILE_NOT_FOUND, or what is
 * wrong with the list, the name or the format. */
static uint32_t find_property_value(const void *list, DWORD size, LPCWSTR name, uint32_t syntax,
                                    struct proplist_value *ret)
{
    struct proplist_property property;
    struct proplist properties;
    const char *utf8;
    struct arena a = {0};

    /* Only the maximum size of a property list limits the length of a property's name. */
    uint32_t code = wide_to_utf8(name, PROPLIST_BYTES_MAX, &a, &utf8);
    if (code == ERROR_SUCCESS)
        code = wide_list_open(list, size, &properties);
    if (code == ERROR_SUCCESS)
        code = proplist_find(&properties, utf8, &property);
    arena_release(&a);
    if (code != ERROR_SUCCESS)
        return code;
    while (proplist_value_next(&property, ret))
        if (ret->syntax == syntax)
            return ERROR_SUCCESS;
    return ERROR_INVALID_DATA;
}

/* Find a numeric property, whose syntax determines its size, and copy it to `to`. */
static uint32_t find_number_property(const void *list, DWORD size, LPCWSTR name, uint32_t syntax,
                                     void *to)
{
    struct proplist_value value;
    uint32_t code = find_property_value(list, size, name, syntax, &value);

    if (code == ERROR_SUCCESS && to != NULL)
        memcpy(to, value.data, value.len);
    return code;
}

/* Find a string or binary property, and store a pointer to a LocalAlloc() copy of it in *to. */
static uint32_t find_and_copy_property(const void *list, DWORD size, LPCWSTR name, uint32_t syntax,
                                       void *to, DWORD *ret_size)
{
    struct proplist_value value;
    uint32_t code = find_property_value(list, size, name, syntax, &value);

    if (code == ERROR_SUCCESS && ret_size != NULL)
        *ret_size = value.len;
    if (code != ERROR_SUCCESS || to == NULL)
        return code;
    void *copy = local_alloc_copy(value.data, value.len);
    memcpy(to, &copy, sizeof copy);
    return copy != NULL ? ERROR_SUCCESS : ERROR_NOT_ENOUGH_MEMORY;
}

DWORD WINAPI ResUtilFindDwordProperty(const PVOID list, DWORD size, LPCWSTR name, LPDWORD ret)
{
    return find_number_property(list, size, name, PROPLIST_DWORD, ret);
}

DWORD WINAPI ResUtilFindLongProperty(const PVOID list, DWORD size, LPCWSTR name, LPLONG ret)
{
    return find_number_property(list, size, name, PROPLIST_LONG, ret);
}

DWORD WINAPI ResUtilFindULargeIntegerProperty(const PVOID list, DWORD size, LPCWSTR name,
                                              ULONGLONG *ret)
{
    return find_number_property(list, size, name, PROPLIST_ULARGE_INTEGER, ret);
}

DWORD WINAPI ResUtilFindFileTimeProperty(const PVOID list, DWORD size, LPCWSTR name, LPFILETIME ret)
{
    return find_number_property(list, size, name, PROPLIST_FILETIME, ret);
}

DWORD WINAPI ResUtilFindSzProperty(const PVOID list, DWORD size, LPCWSTR name, LPWSTR *ret)
{
    return find_and_copy_property(list, size, name, PROPLIST_SZ, ret, NULL);
}

DWORD WINAPI ResUtilFindExpandSzProperty(const PVOID list, DWORD size, LPCWSTR name, LPWSTR *ret)
{
    return find_and_copy_property(list, size, name, PROPLIST_EXPAND_SZ, ret, NULL);
}

DWORD WINAPI ResUtilFindExpandedSzProperty(const PVOID list, DWORD size, LPCWSTR name, LPWSTR *ret)
{
    return find_and_copy_property(list, size, name, PROPLIST_EXPANDED_SZ, ret, NULL);
}

DWORD WINAPI ResUtilFindMultiSzProperty(const PVOID list, DWORD size, LPCWSTR name, LPWSTR *ret,
                                        LPDWORD ret_size)
{
    return find_and_copy_property(list, size, name, PROPLIST_MULTI_SZ, ret, ret_size);
}

DWORD WINAPI ResUtilFindBinaryProperty(const PVOID list, DWORD size, LPCWSTR name, LPBYTE *ret,
                                       LPDWORD ret_size)
{
    return find_and_copy_property(list, size, name, PROPLIST_BINARY, ret, ret_size);
}

static size_t padded_value_size(const CLUSPROP_VALUE *value)
{
    return sizeof *value + (((size_t)value->cbLength + 3) & ~(size_t)3);
}

/* Return whether the value at `at` is complete, has `format`, and has `len` bytes (0: any). */
static bool value_has_format(const void *at, WORD format, DWORD len, const DWORD *left)
{
    const CLUSPROP_VALUE *value = at;

    return value != NULL &&
           (left == NULL || (*left >= sizeof *value && *left >= padded_value_size(value))) &&
           value->Syntax.wFormat == format && (len == 0 || value->cbLength == len);
}

static uint32_t skip_value(const void *value, LPBYTE *list, DWORD *left)
{
    if (list != NULL)
        *list += padded_value_size(value);
    if (left != NULL)
        *left -= (DWORD)padded_value_size(value);
    return ERROR_SUCCESS;
}

DWORD WINAPI ResUtilGetDwordProperty(LPDWORD ret, const PCLUSPROP_DWORD value, DWORD, DWORD least,
                                     DWORD most, LPBYTE *list, LPDWORD left)
{
    if (!value_has_format(value, CLUSPROP_FORMAT_DWORD, sizeof *ret, left) || value->dw < least ||
        value->dw > most)
        return ERROR_INVALID_PARAMETER;
    *ret = value->dw;
    return skip_value(value, list, left);
}

DWORD WINAPI ResUtilGetLongProperty(LPLONG ret, const PCLUSPROP_LONG value, LONG, LONG least,
                                    LONG most, LPBYTE *list, LPDWORD left)
{
    if (!value_has_format(value, CLUSPROP_FORMAT_LONG, sizeof *ret, left) || value->l < least ||
        value->l > most)
        return ERROR_INVALID_PARAMETER;
    *ret = value->l;
    return skip_value(value, list, left);
}

static uint64_t filetime_to_ticks(FILETIME time)
{
    return (uint64_t)time.dwHighDateTime << 32 | time.dwLowDateTime;
}

DWORD WINAPI ResUtilGetFileTimeProperty(LPFILETIME ret, const PCLUSPROP_FILETIME value, FILETIME,
                                        FILETIME least, FILETIME most, LPBYTE *list, LPDWORD left)
{
    if (!value_has_format(value, CLUSPROP_FORMAT_FILETIME, sizeof *ret, left) ||
        filetime_to_ticks(value->ft) < filetime_to_ticks(least) ||
        filetime_to_ticks(value->ft) > filetime_to_ticks(most))
        return ERROR_INVALID_PARAMETER;
    *ret = value->ft;
    return skip_value(value, list, left);
}

/* Return `old` if its bytes equal the data of `value`; otherwise return that data. */
static void *reuse_buffer_if_equal(void *value, const void *old, size_t old_size)
{
    CLUSPROP_BINARY *bytes = value;

    if (old != NULL && old_size == bytes->cbLength && memcmp(old, bytes->rgb, old_size) == 0)
        return (void *)old;
    return bytes->rgb;
}

static bool is_nul_terminated(const CLUSPROP_SZ *value)
{
    return proplist_text_len(value->sz, value->cbLength, PROPLIST_WCHAR) + sizeof(WCHAR) <=
           value->cbLength;
}

DWORD WINAPI ResUtilGetSzProperty(LPWSTR *ret, const PCLUSPROP_SZ value, LPCWSTR old, LPBYTE *list,
                                  LPDWORD left)
{
    if (!(value_has_format(value, CLUSPROP_FORMAT_SZ, 0, left) ||
          value_has_format(value, CLUSPROP_FORMAT_EXPAND_SZ, 0, left)) ||
        !is_nul_terminated(value))
        return ERROR_INVALID_PARAMETER;
    *ret = reuse_buffer_if_equal(value, old, old != NULL ? (wcslen(old) + 1) * sizeof *old : 0);
    return skip_value(value, list, left);
}

DWORD WINAPI ResUtilGetMultiSzProperty(LPWSTR *ret, LPDWORD ret_size, const PCLUSPROP_SZ value,
                                       LPCWSTR old, DWORD old_size, LPBYTE *list, LPDWORD left)
{
    if (!value_has_format(value, CLUSPROP_FORMAT_MULTI_SZ, 0, left) || !is_nul_terminated(value))
        return ERROR_INVALID_PARAMETER;
    *ret = reuse_buffer_if_equal(value, old, old_size);
    *ret_size = value->cbLength;
    return skip_value(value, list, left);
}

DWORD WINAPI ResUtilGetBinaryProperty(LPBYTE *ret, LPDWORD ret_size, const PCLUSPROP_BINARY value,
                                      const LPBYTE old, DWORD old_size, LPBYTE *list, LPDWORD left)
{
    if (!value_has_format(value, CLUSPROP_FORMAT_BINARY, 0, left))
        return ERROR_INVALID_PARAMETER;
    *ret = reuse_buffer_if_equal(value, old, old_size);
    *ret_size = value->cbLength;
    return skip_value(value, list, left);
}
