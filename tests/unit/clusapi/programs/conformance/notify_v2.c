/* Notification ports of the second version, with what each notification carries. */
#include "ports.h"

static HCHANGE port;
static HGROUP g;
static HRESOURCE r;
static WCHAR g_id[ROOM], r_id[ROOM], n1_id[ROOM], n2_id[ROOM];

static void groups(void)
{
    g = group_on(L"g", n1);
    id_get(g, CLUSCTL_GROUP_GET_ID, g_id);
    HEARS_V2(port, CLUSTER, CLUSTER_GROUP_ADDED, L"g");
    SAYS(g_id, told.id);
    IS(ClusGroupTypeUnknown, out.dwords[0]);
    IS(7, told.key);
    r = dummy_in(g, L"r");
    id_get(r, CLUSCTL_RESOURCE_GET_ID, r_id);
    HEARS_V2(port, GROUP, GROUP_RESOURCE_ADDED, L"r");
    SAYS(r_id, told.id);
    SAYS(g_id, out.text);
    SAYS(n1_id, told.parent);
    MoveClusterGroup(g, n2);
    HEARS_V2(port, NODE, NODE_GROUP_LOST, L"n1");
    SAYS(g_id, out.text);
    HEARS_V2(port, NODE, NODE_GROUP_GAINED, L"n2");
    SAYS(n2_id, told.id);
    HEARS_V2(port, GROUP, GROUP_OWNER_NODE, L"g");
    SAYS(n2_id, out.text);
    SetClusterGroupNodeList(g, 1, &n2);
    HEARS_V2(port, GROUP, GROUP_PREFERRED_OWNERS, L"g");
    CHECK(multi_has(out.text, n2_id) && !multi_has(out.text, n1_id));
    dword_set(g, CLUSCTL_GROUP_SET_COMMON_PROPERTIES, L"Priority", 1000);
    HEARS_V2(port, GROUP, GROUP_COMMON_PROPERTY, L"g");
    IS(1000, out_dword(L"Priority"));
    SAYS(n2_id, told.parent);
    dword_set(g, CLUSCTL_GROUP_SET_PRIVATE_PROPERTIES, L"Mine", 3);
    HEARS_V2(port, GROUP, GROUP_PRIVATE_PROPERTY, L"g");
    IS(3, out_dword(L"Mine"));
    OnlineClusterGroup(g, NULL);
    HEARS_V2(port, RESOURCE, RESOURCE_STATE, L"r");
    IS(ClusterResourceOnlinePending, out.dwords[0]);
    SAYS(g_id, told.parent);
    SAYS(L"Dummy", told.type);
    HEARS_V2(port, RESOURCE, RESOURCE_TERMINAL_STATE, L"r");
    IS(ClusterResourceOnline, out.dwords[0]);
    HEARS_V2(port, GROUP, GROUP_STATE, L"g");
    IS(ClusterGroupOnline, out.dwords[0]);
    IS(sizeof(DWORD), size);
    group_stop(g);
}

static void resources(void)
{
    HGROUP other = group_on(L"other", n2);
    HRESOURCE provider = dummy_in(g, L"provider");
    WCHAR other_id[ROOM];

    id_get(other, CLUSCTL_GROUP_GET_ID, other_id);
    dword_set(r, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, L"RestartDelay", 9);
    HEARS_V2(port, RESOURCE, RESOURCE_COMMON_PROPERTY, L"r");
    IS(9, out_dword(L"RestartDelay"));
    dummy_set(r, L"OnlineDelay", 1);
    HEARS_V2(port, RESOURCE, RESOURCE_PRIVATE_PROPERTY, L"r");
    IS(0, size);
    AddClusterResourceDependency(r, provider);
    HEARS_V2(port, RESOURCE, RESOURCE_DEPENDENCIES, L"r");
    SAYS(L"[provider]", out.text);
    HEARS_V2(port, RESOURCE, RESOURCE_DEPENDENTS, L"provider");
    CHECK(multi_has(out.text, r_id));
    RemoveClusterResourceDependency(r, provider);
    RemoveClusterResourceNode(r, n1);
    HEARS_V2(port, RESOURCE, RESOURCE_POSSIBLE_OWNERS, L"r");
    CHECK(multi_has(out.text, n2_id) && !multi_has(out.text, n1_id));
    ChangeClusterResourceGroup(r, other);
    HEARS_V2(port, GROUP, GROUP_RESOURCE_LOST, L"g");
    SAYS(r_id, out.text);
    HEARS_V2(port, GROUP, GROUP_RESOURCE_GAINED, L"other");
    SAYS(r_id, out.text);
    HEARS_V2(port, RESOURCE, RESOURCE_OWNER_GROUP, L"r");
    SAYS(other_id, out.text);
    group_end(other, r, NULL);
    HEARS_V2(port, RESOURCE, RESOURCE_DELETED, L"r");
    SAYS(other_id, out.text);
    SAYS(L"Dummy", told.type);
    HEARS_V2(port, GROUP, GROUP_DELETED, L"other");
    SAYS(other_id, told.id);
    group_end(g, provider, NULL);
}

/* Set a private property, and delete it again. */
static void private_touch(const void *object, DWORD code)
{
    OK(dword_set(object, code, L"Mine", 4));
    list_clear();
    list_add(L"Mine", CLUSPROP_SYNTAX_LIST_VALUE_BINARY, "", 0);
    OK(control_put(object, code));
}

static void other_objects(void)
{
    HNETWORK network = OpenClusterNetwork(cluster, LOOPBACK);
    HNETINTERFACE adapter = OpenClusterNetInterface(cluster, L"n1 - lo");

    PauseClusterNode(n2);
    HEARS_V2(port, NODE, NODE_STATE, L"n2");
    IS(ClusterNodePaused, out.dwords[0]);
    ResumeClusterNode(n2);
    text_set(n1, CLUSCTL_NODE_SET_COMMON_PROPERTIES, L"Description", L"y");
    HEARS_V2(port, NODE, NODE_COMMON_PROPERTY, L"n1");
    SAYS(L"y", out_text(L"Description"));
    control_put(cluster, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES);
    HEARS_V2(port, CLUSTER, CLUSTER_COMMON_PROPERTY, NULL);
    SAYS(L"y", out_text(L"Description"));
    control_put(network, CLUSCTL_NETWORK_SET_COMMON_PROPERTIES);
    HEARS_V2(port, NETWORK, NETWORK_COMMON_PROPERTY, LOOPBACK);
    text_set(n1, CLUSCTL_NODE_SET_COMMON_PROPERTIES, L"Description", L"");
    control_put(cluster, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES);
    control_put(network, CLUSCTL_NETWORK_SET_COMMON_PROPERTIES);
    private_touch(cluster, CLUSCTL_CLUSTER_SET_PRIVATE_PROPERTIES);
    HEARS_V2(port, CLUSTER, CLUSTER_PRIVATE_PROPERTY, NULL);
    IS(4, out_dword(L"Mine"));
    private_touch(n1, CLUSCTL_NODE_SET_PRIVATE_PROPERTIES);
    HEARS_V2(port, NODE, NODE_PRIVATE_PROPERTY, L"n1");
    private_touch(network, CLUSCTL_NETWORK_SET_PRIVATE_PROPERTIES);
    HEARS_V2(port, NETWORK, NETWORK_PRIVATE_PROPERTY, LOOPBACK);
    private_touch(adapter, CLUSCTL_NETINTERFACE_SET_PRIVATE_PROPERTIES);
    HEARS_V2(port, NETWORK_INTERFACE, NETINTERFACE_PRIVATE_PROPERTY, L"n1 - lo");
    SAYS(n1_id, told.parent);
    CloseClusterNetInterface(adapter);
    CloseClusterNetwork(network);
}

static void types(HCHANGE single)
{
    CreateClusterResourceType(cluster, L"Mine", L"Mine", AGENT, 0, 0);
    HEARS_V2(port, CLUSTER, CLUSTER_RESOURCE_TYPE_ADDED, L"Mine");
    OK(RegisterClusterResourceTypeNotifyV2(single, cluster, CLUSTER_CHANGE_RESOURCE_TYPE_ALL_V2,
                                           L"Mine", 8));
    text_set(L"Mine", CLUSCTL_RESOURCE_TYPE_SET_COMMON_PROPERTIES, L"Description", L"x");
    HEARS_V2(single, RESOURCE_TYPE, RESOURCE_TYPE_COMMON_PROPERTY, L"Mine");
    IS(8, told.key);
    private_touch(L"Mine", CLUSCTL_RESOURCE_TYPE_SET_PRIVATE_PROPERTIES);
    HEARS_V2(single, RESOURCE_TYPE, RESOURCE_TYPE_PRIVATE_PROPERTY, L"Mine");
    DeleteClusterResourceType(cluster, L"Mine");
    HEARS_V2(single, RESOURCE_TYPE, RESOURCE_TYPE_DELETED, L"Mine");
}

static DWORD watch(HCHANGE single, CLUSTER_OBJECT_TYPE type, LONGLONG flags, HANDLE object)
{
    return RegisterClusterNotifyV2(single, (NOTIFY_FILTER_AND_TYPE){type, flags}, object, 9);
}
#define WATCH(port, type, flags, object) \
    OK(watch(port, CLUSTER_OBJECT_TYPE_##type, CLUSTER_CHANGE_##flags##_V2, object))

static DWORD take(HCHANGE single, DWORD bytes, DWORD wait_ms)
{
    NOTIFY_FILTER_AND_TYPE got;

    return GetClusterNotifyV2(single, &told.key, &got, out.bytes, space(bytes), NULL, NULL, NULL,
                              NULL, NULL, NULL, NULL, NULL, wait_ms);
}

static void waiting(HCHANGE single)
{
    HNODE node = OpenClusterNode(cluster, L"n3");
    HANDLE event = NULL;

    GIVES(258, take(single, sizeof out, 0));
    OK(GetNotifyEventHandle(single, &event));
    IS(WAIT_TIMEOUT, WaitForSingleObject(event, 0));
    WATCH(single, NODE, NODE_ALL, node);
    IS(WAIT_OBJECT_0, WaitForSingleObject(event, PATIENCE_MS));
    GIVES(234, take(single, 1, 0));
    IS(sizeof(DWORD), size);
    HEARS_V2(single, NODE, NODE_STATE, L"n3");
    IS(9, told.key);
    IS(WAIT_TIMEOUT, WaitForSingleObject(event, 0));
    CHECK(CloseHandle(event));
    CloseClusterNode(node);
    HEARS_V2(single, NODE, NODE_HANDLE_CLOSE, L"n3");
}

static void handles(HCHANGE single)
{
    HCLUSTER own = OpenCluster(NULL);
    HNETWORK network = OpenClusterNetwork(cluster, LOOPBACK);
    HNETINTERFACE adapter = OpenClusterNetInterface(cluster, L"n1 - lo");
    HKEY key = key_begin(L"Conformance"), below = NULL;

    WATCH(single, NETWORK, NETWORK_ALL, network);
    HEARS_V2(single, NETWORK, NETWORK_STATE, LOOPBACK);
    IS(ClusterNetworkUp, out.dwords[0]);
    CloseClusterNetwork(network);
    HEARS_V2(single, NETWORK, NETWORK_HANDLE_CLOSE, LOOPBACK);
    WATCH(single, NETWORK_INTERFACE, NETINTERFACE_ALL, adapter);
    CloseClusterNetInterface(adapter);
    HEARS_V2(single, NETWORK_INTERFACE, NETINTERFACE_HANDLE_CLOSE, L"n1 - lo");
    WATCH(single, CLUSTER, CLUSTER_HANDLE_CLOSE, own);
    CloseCluster(own);
    HEARS_V2(single, CLUSTER, CLUSTER_HANDLE_CLOSE, NULL);
    WATCH(single, REGISTRY, REGISTRY_ALL, key);
    ClusterRegCreateKey(key, L"below", 0, KEY_ALL_ACCESS, NULL, &below, NULL);
    HEARS_V2(single, REGISTRY, REGISTRY_NAME, NULL);
    ResUtilSetDwordValue(below, L"n", 1, NULL);
    HEARS_V2(single, REGISTRY, REGISTRY_VALUE, L"below");
    ClusterRegCloseKey(below);
    key_end(key, L"Conformance");
    HEARS_V2(single, REGISTRY, REGISTRY_HANDLE_CLOSE, NULL);
    g = group_on(L"g", n1);
    r = dummy_in(g, L"r");
    WATCH(single, GROUP, GROUP_HANDLE_CLOSE, g);
    WATCH(single, RESOURCE, RESOURCE_HANDLE_CLOSE, r);
    group_end(g, r, NULL);
    HEARS_V2(single, GROUP, GROUP_HANDLE_CLOSE, L"g");
    HEARS_V2(single, RESOURCE, RESOURCE_HANDLE_CLOSE, L"r");
}

void notify_v2_checks(void)
{
    NOTIFY_FILTER_AND_TYPE rare = {CLUSTER_OBJECT_TYPE_CLUSTER,
                                   CLUSTER_CHANGE_CLUSTER_NODE_ADDED_V2};
    HCHANGE single = CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, &rare, 1, 0);

    id_get(n1, CLUSCTL_NODE_GET_ID, n1_id);
    id_get(n2, CLUSCTL_NODE_GET_ID, n2_id);
    port = port_for_all(7);
    groups();
    resources();
    other_objects();
    waiting(single);
    types(single);
    handles(single);
    CHECK(CloseClusterNotifyPort(port));
    CloseClusterNotifyPort(single);
    GIVES(6, take(single, sizeof out, 0));
}
