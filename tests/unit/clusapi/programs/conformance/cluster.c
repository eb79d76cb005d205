/* The cluster as a whole. */
#include "world.h"

static DWORD granted(DWORD desired)
{
    DWORD access = 0;

    CloseCluster(OpenClusterEx(NULL, desired, &access));
    return access;
}

static void opening(void)
{
    HCLUSTER other = OpenCluster(NULL);
    HNODE node = OpenClusterNode(other, L"n1");
    DWORD state = 0;

    IS(CLUSAPI_READ_ACCESS, granted(GENERIC_READ));
    IS(CLUSAPI_ALL_ACCESS, granted(GENERIC_WRITE));
    IS(CLUSAPI_ALL_ACCESS, granted(GENERIC_EXECUTE));
    IS(CLUSAPI_ALL_ACCESS, granted(MAXIMUM_ALLOWED));
    FAILS(87, OpenClusterEx(NULL, CLUSAPI_CHANGE_ACCESS, NULL));
    FAILS(1722, OpenCluster(L"unix:no-such.sock"));
    CHECK(CloseCluster(other));
    GIVES(6, GetClusterInformation(other, INTO_TEXT, NULL));
    IS(ClusterNodeUp, GetClusterNodeState(node));
    CloseClusterNode(node);
    OK(GetNodeClusterState(NULL, &state));
    IS(ClusterStateRunning, state);
    GIVES(87, GetNodeClusterState(NULL, NULL));
}

static void information(void)
{
    CLUSTERVERSIONINFO version = {.dwVersionInfoSize = sizeof version};
    DWORD kind = 7, device_length = ROOM;

    OK(GetClusterInformation(cluster, INTO_TEXT, &version));
    SAYS(L"local", text);
    IS(5, length);
    IS(10, version.MajorVersion);
    SAYS(L"Holdfast", version.szVendorId);
    IS(NT10_MAJOR_VERSION, CLUSTER_GET_MAJOR_VERSION(version.dwClusterHighestVersion));
    GIVES(234, GetClusterInformation(cluster, text, room(5), NULL));
    IS(5, length);
    OK(GetClusterInformation(cluster, text, room(6), NULL));
    OK(GetClusterQuorumResource(cluster, INTO_TEXT, out.text, &device_length, &kind));
    IS(CLUS_NODE_MAJORITY_QUORUM, kind);
    IS(0, length + device_length);
}

static void accounts(void)
{
    LPCWSTR account = L"S-1-22-1-54321";

    OK(ClusterSetAccountAccess(cluster, account, CLUSAPI_READ_ACCESS,
                               CLUSTER_SET_ACCESS_TYPE_ALLOWED));
    GIVES(87, ClusterSetAccountAccess(cluster, account, CLUSAPI_READ_ACCESS, 3));
    OK(ClusterSetAccountAccess(cluster, account, 0, CLUSTER_DELETE_ACCESS_CONTROL_ENTRY));
}

void cluster_checks(void)
{
    opening();
    information();
    accounts();
}
