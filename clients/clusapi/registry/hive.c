/* Implements the registry key HKEY_LOCAL_MACHINE\Cluster with the ClusterReg functions. */

#include <ClusAPI.h>

static bool is_predefined_root_key(HKEY key)
{
    return key == HKEY_LOCAL_MACHINE || key == HKEY_CURRENT_USER;
}

static LSTATUS cluster_key_open(LPCWSTR path, REGSAM access, PHKEY ret)
{
    HCLUSTER cluster = OpenClusterEx(NULL, MAXIMUM_ALLOWED, NULL);

    if (cluster == NULL)
        return GetLastError() == ERROR_ACCESS_DENIED ? ERROR_ACCESS_DENIED : ERROR_FILE_NOT_FOUND;
    HKEY root = GetClusterKey(cluster, access);
    LSTATUS code = root == NULL ? (LSTATUS)GetLastError() : ERROR_SUCCESS;
    if (root != NULL) {
        code = ClusterRegOpenKey(root, path, access, ret);
        ClusterRegCloseKey(root);
    }
    CloseCluster(cluster);
    return code;
}

LSTATUS WINAPI RegOpenKeyExW(HKEY hKey, LPCWSTR lpSubKey, DWORD, REGSAM samDesired, PHKEY phkResult)
{
    const size_t len = wcslen(CLUSREG_KEYNAME_CLUSTER);
    REGSAM access = samDesired & ~(REGSAM)(KEY_WOW64_32KEY | KEY_WOW64_64KEY);
    LPCWSTR path = lpSubKey != NULL ? lpSubKey : L"";

    if (!is_predefined_root_key(hKey))
        return ClusterRegOpenKey(hKey, path, access, phkResult);
    if (hKey != HKEY_LOCAL_MACHINE || _wcsnicmp(path, CLUSREG_KEYNAME_CLUSTER, len) != 0 ||
        (path[len] != '\0' && path[len] != '\\'))
        return ERROR_FILE_NOT_FOUND;
    return cluster_key_open(path + len + (path[len] == '\\'), access, phkResult);
}

LSTATUS WINAPI RegCloseKey(HKEY hKey)
{
    return is_predefined_root_key(hKey) ? ERROR_SUCCESS : ClusterRegCloseKey(hKey);
}

LSTATUS WINAPI RegQueryValueExW(HKEY hKey, LPCWSTR lpValueName, LPDWORD, LPDWORD lpType,
                                LPBYTE lpData, LPDWORD lpcbData)
{
    if (is_predefined_root_key(hKey))
        return ERROR_FILE_NOT_FOUND;
    return ClusterRegQueryValue(hKey, lpValueName != NULL ? lpValueName : L"", lpType, lpData,
                                lpcbData);
}

static void return_empty_key_class(LPWSTR text, LPDWORD length)
{
    if (text != NULL && length != NULL && *length > 0)
        text[0] = '\0';
    if (length != NULL)
        *length = 0;
}

LSTATUS WINAPI RegEnumKeyExW(HKEY hKey, DWORD dwIndex, LPWSTR lpName, LPDWORD lpcchName, LPDWORD,
                             LPWSTR lpClass, LPDWORD lpcchClass, PFILETIME lpftLastWriteTime)
{
    return_empty_key_class(lpClass, lpcchClass);
    return ClusterRegEnumKey(hKey, dwIndex, lpName, lpcchName, lpftLastWriteTime);
}

LSTATUS WINAPI RegEnumValueW(HKEY hKey, DWORD dwIndex, LPWSTR lpValueName, LPDWORD lpcchValueName,
                             LPDWORD, LPDWORD lpType, LPBYTE lpData, LPDWORD lpcbData)
{
    return (LSTATUS)ClusterRegEnumValue(hKey, dwIndex, lpValueName, lpcchValueName, lpType, lpData,
                                        lpcbData);
}

LSTATUS WINAPI RegQueryInfoKeyW(HKEY hKey, LPWSTR lpClass, LPDWORD lpcchClass, LPDWORD,
                                LPDWORD lpcSubKeys, LPDWORD lpcbMaxSubKeyLen,
                                LPDWORD lpcbMaxClassLen, LPDWORD lpcValues,
                                LPDWORD lpcbMaxValueNameLen, LPDWORD lpcbMaxValueLen,
                                LPDWORD lpcbSecurityDescriptor, PFILETIME lpftLastWriteTime)
{
    return_empty_key_class(lpClass, lpcchClass);
    return_empty_key_class(NULL, lpcbMaxClassLen);
    return ClusterRegQueryInfoKey(hKey, lpcSubKeys, lpcbMaxSubKeyLen, lpcValues,
                                  lpcbMaxValueNameLen, lpcbMaxValueLen, lpcbSecurityDescriptor,
                                  lpftLastWriteTime);
}
