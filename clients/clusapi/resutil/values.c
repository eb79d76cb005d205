/* Reads and writes single values of the registry, by their types. */
#include "clients/clusapi/resutil/resutil.h"

/* Read a registry value into LocalAlloc() memory. Appends zeros, so any string is terminated. */
static uint32_t query_value_alloc(HKEY key, LPCWSTR name, DWORD *ret_type, BYTE **ret_data,
                                  DWORD *ret_size)
{
    DWORD size = 256;

    for (;;) { /* The value may grow between two attempts. */
        BYTE *data = LocalAlloc(LPTR, size + 2 * sizeof(WCHAR));
        uint32_t code = data != NULL
                            ? (uint32_t)ClusterRegQueryValue(key, name, ret_type, data, &size)
                            : ERROR_NOT_ENOUGH_MEMORY;

        if (code == ERROR_SUCCESS) {
            *ret_data = data;
            *ret_size = size;
            return code;
        }
        LocalFree(data);
        if (code != ERROR_MORE_DATA)
            return code;
    }
}

/* Read a number into `ret`, which keeps its default if the value is missing. */
static DWORD query_number(HKEY key, LPCWSTR name, DWORD expected_type, void *ret,
                          DWORD expected_size)
{
    ULONGLONG number = 0;
    DWORD type = REG_NONE, size = sizeof number;
    DWORD code = (DWORD)ClusterRegQueryValue(key, name, &type, (BYTE *)&number, &size);

    if (code == ERROR_MORE_DATA ||
        (code == ERROR_SUCCESS && (type != expected_type || size != expected_size)))
        return ERROR_INVALID_PARAMETER;
    if (code == ERROR_SUCCESS)
        memcpy(ret, &number, size);
    return code == ERROR_FILE_NOT_FOUND ? ERROR_SUCCESS : code;
}

DWORD WINAPI ResUtilGetDwordValue(HKEY key, LPCWSTR name, LPDWORD ret, DWORD preset)
{
    *ret = preset;
    return query_number(key, name, REG_DWORD, ret, sizeof *ret);
}

DWORD WINAPI ResUtilGetQwordValue(HKEY key, LPCWSTR name, PULONGLONG ret, ULONGLONG preset)
{
    *ret = preset;
    return query_number(key, name, REG_QWORD, ret, sizeof *ret);
}

LPWSTR WINAPI ResUtilGetExpandSzValue(HKEY key, LPCWSTR name, BOOL expands)
{
    DWORD type = REG_NONE, size;
    BYTE *data = NULL;
    uint32_t code = query_value_alloc(key, name, &type, &data, &size);
    WCHAR *text = (void *)data;

    if (code == ERROR_SUCCESS && type != REG_SZ && type != REG_EXPAND_SZ && type != REG_MULTI_SZ)
        code = ERROR_INVALID_PARAMETER;
    if (code == ERROR_SUCCESS && !(expands && type == REG_EXPAND_SZ))
        return text;
    text = code == ERROR_SUCCESS ? ResUtilExpandEnvironmentStrings(text) : NULL;
    LocalFree(data);
    return handle_or_error(code, text);
}

LPWSTR WINAPI ResUtilGetSzValue(HKEY key, LPCWSTR name)
{
    return ResUtilGetExpandSzValue(key, name, FALSE);
}

DWORD WINAPI ResUtilGetBinaryValue(HKEY key, LPCWSTR name, LPBYTE *ret, LPDWORD ret_size)
{
    *ret = NULL;
    *ret_size = 0;
    return query_value_alloc(key, name, NULL, ret, ret_size);
}

DWORD WINAPI ResUtilGetMultiSzValue(HKEY key, LPCWSTR name, LPWSTR *ret, LPDWORD ret_size)
{
    BYTE *data;
    DWORD code = ResUtilGetBinaryValue(key, name, &data, ret_size);

    *ret = (void *)data;
    return code;
}

DWORD WINAPI ResUtilSetDwordValue(HKEY key, LPCWSTR name, DWORD value, LPDWORD copy)
{
    DWORD code = ClusterRegSetValue(key, name, REG_DWORD, (const BYTE *)&value, sizeof value);

    if (code == ERROR_SUCCESS && copy != NULL)
        *copy = value;
    return code;
}

DWORD WINAPI ResUtilSetQwordValue(HKEY key, LPCWSTR name, ULONGLONG value, PULONGLONG copy)
{
    DWORD code = ClusterRegSetValue(key, name, REG_QWORD, (const BYTE *)&value, sizeof value);

    if (code == ERROR_SUCCESS && copy != NULL)
        *copy = value;
    return code;
}

/* Write a registry value. If `copy` is given, replace *copy by a LocalAlloc() copy of `data`. */
static DWORD write_registry_value(HKEY key, LPCWSTR name, DWORD type, const void *data, size_t size,
                                  void *copy, DWORD *copy_size)
{
    DWORD code = ClusterRegSetValue(key, name, type, data, (DWORD)size);

    if (code == ERROR_SUCCESS && copy != NULL)
        code = local_alloc_replace(copy, data, size);
    if (code == ERROR_SUCCESS && copy_size != NULL)
        *copy_size = (DWORD)size;
    return code;
}

static DWORD write_registry_string(HKEY key, LPCWSTR name, DWORD type, LPCWSTR text, LPWSTR *copy)
{
    if (text == NULL)
        return ERROR_INVALID_PARAMETER;
    return write_registry_value(key, name, type, text, (wcslen(text) + 1) * sizeof *text, copy,
                                NULL);
}

DWORD WINAPI ResUtilSetSzValue(HKEY key, LPCWSTR name, LPCWSTR text, LPWSTR *copy)
{
    return write_registry_string(key, name, REG_SZ, text, copy);
}

DWORD WINAPI ResUtilSetExpandSzValue(HKEY key, LPCWSTR name, LPCWSTR text, LPWSTR *copy)
{
    return write_registry_string(key, name, REG_EXPAND_SZ, text, copy);
}

DWORD WINAPI ResUtilSetMultiSzValue(HKEY key, LPCWSTR name, LPCWSTR texts, DWORD size, LPWSTR *copy,
                                    LPDWORD copy_size)
{
    return write_registry_value(key, name, REG_MULTI_SZ, texts, size, copy, copy_size);
}

DWORD WINAPI ResUtilSetBinaryValue(HKEY key, LPCWSTR name, const LPBYTE data, DWORD size,
                                   LPBYTE *copy, LPDWORD copy_size)
{
    return write_registry_value(key, name, REG_BINARY, data, size, copy, copy_size);
}
