/* Opens a cluster: open_cluster [NAME]. Prints 0 and its name, or the error and its message. */
#include <windows.h>

#include <ClusAPI.h>
#include <stdio.h>

int wmain(int argc, wchar_t **argv)
{
    HCLUSTER cluster = OpenCluster(argc > 1 ? argv[1] : NULL);
    DWORD code = cluster != NULL ? ERROR_SUCCESS : GetLastError();
    WCHAR text[1024] = L"";
    char utf8[4096];

    if (code == ERROR_SUCCESS)
        code = GetClusterInformation(cluster, text, &(DWORD){ARRAYSIZE(text)}, NULL);
    if (code != ERROR_SUCCESS)
        HoldfastGetErrorMessage(code, text, &(DWORD){ARRAYSIZE(text)});
    WideCharToMultiByte(CP_UTF8, 0, text, -1, utf8, sizeof utf8, NULL, NULL);
    printf("%lu %s\n", code, utf8);
    CloseCluster(cluster);
    return 0;
}
