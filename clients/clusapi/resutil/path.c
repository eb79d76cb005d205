/* The ResUtil functions for local file paths, on Linux. */
#include <sys/stat.h>

#include "clients/clusapi/resutil/resutil.h"
#include "clients/clusapi/wide.h"

BOOL WINAPI ResUtilIsPathValid(LPCWSTR pszPath)
{
    return pszPath != NULL && pszPath[0] == L'/' && wcslen(pszPath) < PATH_MAX;
}

DWORD WINAPI ResUtilCreateDirectoryTree(LPCWSTR pszPath)
{
    const char *path = "";
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = wide_to_utf8(pszPath, PATH_MAX, &a, &path);

    for (size_t i = 1; code == ERROR_SUCCESS && i < strlen(path); i++)
        if (path[i] == '/' && mkdir(arena_strndup(&a, path, i), 0777) != 0 && errno != EEXIST)
            code = error_from_errno(errno);
    return code;
}
