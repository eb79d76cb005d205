/* Handles with read access: they read, and refuse every change. */
#include "world.h"

static HCLUSTER reader;

static void group_and_resource(HRESOURCE other)
{
    DWORD access = 0;
    HGROUP g = OpenClusterGroupEx(reader, L"g", GENERIC_READ, &access);
    HRESOURCE r = OpenClusterResourceEx(reader, L"r", GENERIC_READ, NULL);

    IS(CLUSAPI_READ_ACCESS, access);
    IS(ClusterGroupOffline, group_state(g));
    GIVES(5, OnlineClusterGroup(g, NULL));
    GIVES(5, OfflineClusterGroup(g));
    GIVES(5, MoveClusterGroup(g, n2));
    GIVES(5, CancelClusterGroupOperation(g, 0));
    GIVES(5, DeleteClusterGroup(g));
    GIVES(5, DestroyClusterGroup(g));
    GIVES(5, SetClusterGroupName(g, L"h"));
    GIVES(5, SetClusterGroupNodeList(g, 1, &n1));
    GIVES(5, dword_set(g, CLUSCTL_GROUP_SET_COMMON_PROPERTIES, L"Priority", 1000));
    OK(control_put(g, CLUSCTL_GROUP_VALIDATE_COMMON_PROPERTIES));
    FAILS(5, CreateClusterResource(g, L"s", L"Dummy", 0));
    FAILS(5, GetClusterGroupKey(g, KEY_ALL_ACCESS));
    CHECK(CanResourceBeDependent(r, other));
    GIVES(5, OnlineClusterResource(r));
    GIVES(5, OfflineClusterResource(r));
    GIVES(5, RestartClusterResource(r, 0));
    GIVES(5, FailClusterResource(r));
    GIVES(5, DeleteClusterResource(r));
    GIVES(5, SetClusterResourceName(r, L"s"));
    GIVES(5, AddClusterResourceNode(r, n1));
    GIVES(5, RemoveClusterResourceNode(r, n2));
    GIVES(5, ChangeClusterResourceGroup(r, g));
    GIVES(5, AddClusterResourceDependency(r, other));
    GIVES(5, RemoveClusterResourceDependency(r, other));
    GIVES(5, SetClusterResourceDependencyExpression(r, L""));
    GIVES(5, control_get(r, CLUSCTL_USER_CODE(1, CLUS_OBJECT_RESOURCE)));
    CloseClusterResource(r);
    CloseClusterGroup(g);
}

static void other_objects(void)
{
    HNODE node = OpenClusterNodeEx(reader, L"n2", GENERIC_READ, NULL);
    HNETWORK network = OpenClusterNetworkEx(reader, LOOPBACK, GENERIC_READ, NULL);
    HNETINTERFACE adapter = OpenClusterNetInterfaceEx(reader, L"n1 - lo", GENERIC_READ, NULL);
    HKEY root = GetClusterKey(reader, KEY_READ), key = NULL;
    HREGBATCH batch = NULL;

    FAILS(5, CreateClusterGroup(reader, L"h"));
    GIVES(5, CreateClusterResourceType(reader, L"Mine", L"Mine", AGENT, 0, 0));
    GIVES(5, DeleteClusterResourceType(reader, L"Dummy"));
    GIVES(5, ClusterSetAccountAccess(reader, L"S-1-22-1-54321", CLUSAPI_ALL_ACCESS, 0));
    GIVES(5, PauseClusterNode(node));
    GIVES(5, ResumeClusterNode(node));
    GIVES(5, EvictClusterNode(node));
    GIVES(5, SetClusterNetworkName(network, L"x"));
    GIVES(5, dword_set(adapter, CLUSCTL_NETINTERFACE_SET_PRIVATE_PROPERTIES, L"Mine", 1));
    GIVES(5, ClusterRegCreateKey(root, L"x", 0, KEY_READ, NULL, &key, NULL));
    GIVES(5, ClusterRegOpenKey(root, L"Groups", KEY_WRITE, &key));
    GIVES(5, ClusterRegDeleteValue(root, L"x"));
    GIVES(5, ClusterRegCreateBatch(root, &batch));
    ClusterRegCloseKey(root);
    CloseClusterNetInterface(adapter);
    CloseClusterNetwork(network);
    CloseClusterNode(node);
}

void read_only_checks(void)
{
    HGROUP g = group_on(L"g", n1);
    HRESOURCE r = dummy_in(g, L"r"), other = dummy_in(g, L"other");

    reader = OpenClusterEx(NULL, GENERIC_READ, NULL);
    group_and_resource(other);
    other_objects();
    CloseCluster(reader);
    group_end(g, r, other, NULL);
}
