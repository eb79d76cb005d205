/* Checks what differs between Windows and Linux inside the library: surrogate pairs, the layout of
 * property lists, handles that are used again, and unloading. Prints each check that fails.
 *
 * It reads the group FROM_LINUX, and leaves the group FROM_WINDOWS for the test to read. */
#include <windows.h>

#include <ClusAPI.h>
#include <stdio.h>

#define CHECK(truth) ((truth) ? 0 : printf("line %d: %s\n", __LINE__, #truth))
#define FROM_LINUX L"Linux \U0001F427"
#define FROM_WINDOWS L"\U0001D54Eindows \u00FC"
#define DESCRIPTION L"\U00020BB7\U0010FFFD!"

/* A list with one text. The padding after the text is part of the layout. */
static const struct {
    DWORD count;
    CLUSPROP_PROPERTY_NAME_DECLARE(name, ARRAYSIZE(L"Description"));
    CLUSPROP_SZ_DECLARE(value, ARRAYSIZE(DESCRIPTION));
    DWORD end;
} list = {1,
          {{CLUSPROP_SYNTAX_NAME}, sizeof L"Description", L"Description"},
          {{CLUSPROP_SYNTAX_LIST_VALUE_SZ}, sizeof DESCRIPTION, DESCRIPTION},
          CLUSPROP_SYNTAX_ENDMARK};

static BOOL has_the_property(HGROUP group)
{
    const size_t len = sizeof list - sizeof list.count;
    static BYTE all[16384];
    DWORD size = 0;

    CHECK(ClusterGroupControl(group, NULL, CLUSCTL_GROUP_GET_COMMON_PROPERTIES, NULL, 0, all,
                              sizeof all, &size) == ERROR_SUCCESS);
    for (size_t at = 0; at + len <= size; at += sizeof(DWORD))
        if (memcmp(all + at, &list.name, len) == 0)
            return TRUE;
    return FALSE;
}

static void names_and_lists(HCLUSTER cluster, HCHANGE port)
{
    HGROUP theirs = OpenClusterGroup(cluster, FROM_LINUX);
    HGROUP ours = CreateClusterGroup(cluster, FROM_WINDOWS);
    WCHAR name[ARRAYSIZE(FROM_WINDOWS)];
    DWORD length = ARRAYSIZE(name) - 1, filter;
    DWORD_PTR key;

    CHECK(has_the_property(theirs));
    CHECK(!has_the_property(ours));
    CHECK(ClusterGroupControl(ours, NULL, CLUSCTL_GROUP_SET_COMMON_PROPERTIES, (void *)&list,
                              sizeof list, NULL, 0, NULL) == ERROR_SUCCESS);
    CHECK(GetClusterNotify(port, &key, &filter, name, &length, 60000) == ERROR_MORE_DATA);
    CHECK(length++ == wcslen(FROM_WINDOWS));
    CHECK(GetClusterNotify(port, &key, &filter, name, &length, 60000) == ERROR_SUCCESS);
    CHECK(wcscmp(name, FROM_WINDOWS) == 0 && key == MAXUINT_PTR);
    CHECK(CreateClusterGroup(cluster, L"half \xD83D") == NULL);
    CHECK(GetLastError() == ERROR_INVALID_NAME);
}

static void closed_event(HCLUSTER cluster, HCHANGE port)
{
    HANDLE closed = NULL, kept = NULL;

    CHECK(GetNotifyEventHandle(port, &kept) == ERROR_SUCCESS);
    CHECK(GetNotifyEventHandle(port, &closed) == ERROR_SUCCESS);
    CloseHandle(closed);
    HANDLE other = CreateEventW(NULL, TRUE, FALSE, NULL); /* It gets the number of `closed`. */
    CHECK(WaitForSingleObject(kept, 0) == WAIT_TIMEOUT);
    CHECK(CreateClusterGroup(cluster, L"signal") != NULL);
    CHECK(WaitForSingleObject(kept, 60000) == WAIT_OBJECT_0);
    CHECK(WaitForSingleObject(other, 0) == WAIT_TIMEOUT);
}

/* A second copy of the DLL is loaded only by this function, so FreeLibrary() could unload it. */
static void unloading(void)
{
    CHECK(CopyFileW(L"ClusAPI\\ClusAPI.dll", L"copy.dll", FALSE));
    HMODULE copy = LoadLibraryW(L".\\copy.dll");
    PCLUSAPI_OPEN_CLUSTER open = (void *)GetProcAddress(copy, "OpenCluster");

    CHECK(open(NULL) != NULL);
    FreeLibrary(copy);
    CHECK(GetModuleHandleW(L"copy.dll") == copy);
}

int main(void)
{
    HCLUSTER cluster = OpenCluster(NULL);
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster,
                                           CLUSTER_CHANGE_GROUP_ADDED, MAXUINT_PTR);

    names_and_lists(cluster, port);
    closed_event(cluster, port);
    CHECK(CloseClusterNotifyPort(port));
    unloading();
    printf("done\n");
    return 0;
}
