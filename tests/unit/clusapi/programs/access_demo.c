/* Opens the cluster with the most access that the user has, and tries to grant some. */
#include <stdio.h>
#include <windows.h>

#include <ClusAPI.h>

int wmain(int argc, wchar_t **argv)
{
    DWORD granted = 0;
    HCLUSTER cluster = OpenClusterEx(argc > 1 ? argv[1] : NULL, MAXIMUM_ALLOWED, &granted);

    if (cluster == NULL) {
        printf("not opened: %u\n", GetLastError());
        return 1;
    }
    HNODE node = OpenClusterNode(cluster, L"n1");
    DWORD full = node != NULL ? ERROR_SUCCESS : GetLastError();
    DWORD grant = ClusterSetAccountAccess(cluster, L"S-1-22-1-4200", CLUSAPI_READ_ACCESS,
                                          CLUSTER_SET_ACCESS_TYPE_ALLOWED);

    printf("granted %u, full handle %u, grant %u\n", granted, full, grant);
    CloseClusterNode(node);
    CloseCluster(cluster);
    return 0;
}
