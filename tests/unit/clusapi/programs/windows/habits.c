/* What programs for Windows do besides calling the cluster: scanning, streams, loading the DLL.
 * Prints nothing; a failed assertion tells the line. */
#define _POSIX_C_SOURCE 200809L
#include "stdafx.h"

#include <ClusAPI.h>
#include <assert.h>
#include <io.h>
#include <winsock2.h>

static void sized_scans(void)
{
    WCHAR wide[4], letter = 0;
    char narrow[4];
    DWORD numbers[2] = {0, 7};
    int at = 0;

    assert(swscanf_s(L"Disk3 abc", L"Disk%lu %s", &numbers[0], wide, 4U) == 2);
    assert(numbers[0] == 3 && numbers[1] == 7 && wcscmp(wide, L"abc") == 0);
    assert(swscanf_s(L"1 abcd", L"%u %s", &numbers[0], wide, 4U) == 1 && wide[0] == '\0');
    assert(swscanf_s(L"5% x:yz", L"%*d%% %c:%n%S", &letter, 1U, &at, narrow, 4U) == 2);
    assert(letter == 'x' && at == 5 && strcmp(narrow, "yz") == 0);
    assert(sscanf_s("n1,n2", "%[^,],%ls", narrow, 4U, wide, 4U) == 2);
    assert(strcmp(narrow, "n1") == 0 && wcscmp(wide, L"n2") == 0);
    assert(sscanf_s("x", "%u", &numbers[0]) == 0 && sscanf_s("", "%u", &numbers[0]) == EOF);
}

static void files(void)
{
    WCHAR text[MAX_PATH];

    SetEnvironmentVariable(L"TMPDIR", L"/var/tmp");
    assert(GetTempPath(9, text) == 10);
    assert(GetTempPath(MAX_PATH, text) == 9 && wcscmp(text, L"/var/tmp/") == 0);
    assert(_setmode(_fileno(stdout), _O_U16TEXT) == _O_TEXT && !_isatty(_fileno(stdout)));
    assert(_setmode(_fileno(stdout), 1) == -1 && _setmode(-1, _O_TEXT) == -1);

    FILE *file = tmpfile();
    assert(pwrite(_fileno(file), "n1 n2", 5, 0) == 5);
    assert(fwscanf(file, L"%8s", text) == 1 && wcscmp(text, L"n1") == 0);
    fclose(file);
}

static void libraries(void)
{
    HMODULE dll = LoadLibrary(L"C:\\Windows\\System32\\ClusApi.DLL");
    PCLUSAPI_CLOSE_CLUSTER_GROUP group_close =
        (PCLUSAPI_CLOSE_CLUSTER_GROUP)GetProcAddress(dll, "CloseClusterGroup");

    assert(group_close != NULL && !group_close(NULL) && GetLastError() == ERROR_INVALID_HANDLE);
    assert(GetProcAddress(dll, "malloc") == NULL && GetLastError() == ERROR_PROC_NOT_FOUND);
    assert(GetProcAddress(dll, (LPCSTR)12) == NULL && GetProcAddress(NULL, "Sleep") == NULL);
    assert(LoadLibraryA("clusapi2") == NULL && GetLastError() == ERROR_MOD_NOT_FOUND);
    assert(FreeLibrary(dll) && !FreeLibrary(NULL));
}

int main(void)
{
    WSADATA sockets;
    HKEY key;

    sized_scans();
    files();
    libraries();
    assert(WSAStartup(MAKEWORD(2, 2), &sockets) == 0 && WSACleanup() == 0);
    assert(RegOpenKeyEx(HKEY_LOCAL_MACHINE, L"Clusters", 0, KEY_READ, &key) ==
           ERROR_FILE_NOT_FOUND);
    assert(CLUSCTL_RESOURCE_TYPE_INSTALL_NODE == (0x02000000 | CLCTL_INSTALL_NODE));
    return 0;
}
