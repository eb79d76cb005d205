/* Takes DemoGroup offline with the habits of Microsoft's samples: stdafx.h, old annotations, `true`
 * without its header, and a jump to the cleanup. Valid as C and as C++. */
#include "stdafx.h"

#include <windows.h>

#include <ClusAPI.h>

static BOOL Settles(__in HGROUP group, __out CLUSTER_GROUP_STATE *state)
{
    while ((*state = GetClusterGroupState(group, NULL, NULL)) == ClusterGroupPending)
        Sleep(20);
    return *state == ClusterGroupStateUnknown ? false : true;
}

int __cdecl main(void)
{
    CLUSTER_GROUP_STATE state = ClusterGroupStateUnknown;
    HCLUSTER cluster = OpenCluster(NULL);
    HGROUP group = cluster != NULL ? OpenClusterGroup(cluster, L"DemoGroup") : NULL;
    DWORD code = GetLastError();

    if (group == NULL)
        goto report;
    code = OfflineClusterGroupEx(group, CLUSAPI_GROUP_OFFLINE_IGNORE_RESOURCE_STATUS, NULL, 0);
    if (code == ERROR_IO_PENDING && !Settles(group, &state))
        code = GetLastError();
    CloseClusterGroup(group);
report:
    wprintf(L"%lu %ls\n", code, state == ClusterGroupOffline ? L"offline" : L"not offline");
    CloseCluster(cluster);
    return code == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS;
}
