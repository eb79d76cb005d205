/* Opens the cluster and a port for added groups, and then answers each line of its input:
 *
 *   create NAME   Creates a group. Prints 0, or the error and its message.
 *   notice MS     Waits for a notification. Prints 0 and the added group, or the error.
 */
#include <windows.h>

#include <ClusAPI.h>
#include <stdio.h>

static void answer(DWORD code, const WCHAR *text)
{
    WCHAR message[1024] = L"";

    if (code != ERROR_SUCCESS)
        HoldfastGetErrorMessage(code, message, &(DWORD){ARRAYSIZE(message)});
    printf("%lu %ls\n", code, code == ERROR_SUCCESS ? text : message);
    fflush(stdout);
}

static void create(HCLUSTER cluster, const WCHAR *name)
{
    HGROUP group = CreateClusterGroup(cluster, name);

    answer(group != NULL ? ERROR_SUCCESS : GetLastError(), L"");
    CloseClusterGroup(group);
}

/* Whatever its filter, a port reports that it has lost notifications. */
static void notice(HCHANGE port, DWORD ms)
{
    WCHAR name[256] = L"";
    DWORD_PTR key;
    DWORD type = 0;
    DWORD code = GetClusterNotify(port, &key, &type, name, &(DWORD){ARRAYSIZE(name)}, ms);

    answer(code, type == CLUSTER_CHANGE_GROUP_ADDED ? name : L"(lost)");
}

int main(void)
{
    HCLUSTER cluster = OpenCluster(NULL);
    HCHANGE port = cluster != NULL ? CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster,
                                                             CLUSTER_CHANGE_GROUP_ADDED, 0)
                                   : NULL;
    WCHAR line[300], name[256];
    unsigned ms;

    answer(port != NULL ? ERROR_SUCCESS : GetLastError(), L"");
    while (fgetws(line, ARRAYSIZE(line), stdin) != NULL) {
        if (swscanf(line, L"create %255ls", name) == 1)
            create(cluster, name);
        else if (swscanf(line, L"notice %u", &ms) == 1)
            notice(port, ms);
    }
    return CloseClusterNotifyPort(port) && CloseCluster(cluster) ? 0 : 1;
}
