/* The ResUtil functions for local file paths, on Windows. */
#include "clients/clusapi/resutil/resutil.h"

static bool is_slash(WCHAR c)
{
    return c == L'\\' || c == L'/';
}

BOOL WINAPI ResUtilIsPathValid(LPCWSTR pszPath)
{
    if (pszPath == NULL || wcslen(pszPath) < 3)
        return FALSE;
    bool has_drive = iswalpha(pszPath[0]) && pszPath[1] == L':' && is_slash(pszPath[2]);
    return has_drive || (is_slash(pszPath[0]) && is_slash(pszPath[1]));
}

DWORD WINAPI ResUtilCreateDirectoryTree(LPCWSTR pszPath)
{
    WCHAR *path = ResUtilDupString(pszPath);
    DWORD code = ERROR_SUCCESS;

    if (path == NULL)
        return GetLastError();
    /* Only the last directory's result counts: a UNC path's server and share cannot be created. */
    for (size_t i = 1; i < wcslen(pszPath); i++) {
        if (!is_slash(path[i]))
            continue;
        path[i] = L'\0';
        code = CreateDirectoryW(path, NULL) ? ERROR_SUCCESS : GetLastError();
        if (GetFileAttributesW(path) != INVALID_FILE_ATTRIBUTES)
            code = ERROR_SUCCESS;
        path[i] = pszPath[i];
    }
    LocalFree(path);
    return code;
}
