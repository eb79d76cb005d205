/* Notification ports of the first version. */
#include "ports.h"

static DWORD take(HCHANGE port, DWORD characters, DWORD wait_ms)
{
    DWORD flag;

    return GetClusterNotify(port, &told.key, &flag, text, room(characters), wait_ms);
}

static void groups_and_resources(HCHANGE port)
{
    HGROUP g = group_on(L"g", n1);
    HRESOURCE r = dummy_in(g, L"r");

    HEARS(port, GROUP_ADDED, L"g");
    CHECK(told.key == (DWORD_PTR)&told);
    HEARS(port, RESOURCE_ADDED, L"r");
    dword_set(g, CLUSCTL_GROUP_SET_COMMON_PROPERTIES, L"Priority", 1000);
    HEARS(port, GROUP_PROPERTY, L"g");
    dummy_set(r, L"OnlineDelay", 1);
    HEARS(port, RESOURCE_PROPERTY, L"r");
    group_start(g);
    HEARS(port, RESOURCE_STATE, L"r");
    HEARS(port, GROUP_STATE, L"g");
    group_end(g, r, NULL);
    HEARS(port, RESOURCE_DELETED, L"r");
    HEARS(port, GROUP_DELETED, L"g");
}

static void other_objects(HCHANGE port)
{
    HNETWORK network = OpenClusterNetwork(cluster, LOOPBACK);

    PauseClusterNode(n3);
    HEARS(port, NODE_STATE, L"n3");
    ResumeClusterNode(n3);
    text_set(n2, CLUSCTL_NODE_SET_COMMON_PROPERTIES, L"Description", L"x");
    HEARS(port, NODE_PROPERTY, L"n2");
    text_set(cluster, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES, L"Description", L"x");
    HEARS(port, CLUSTER_PROPERTY, L"local");
    text_set(network, CLUSCTL_NETWORK_SET_COMMON_PROPERTIES, L"Description", L"x");
    HEARS(port, NETWORK_PROPERTY, LOOPBACK);
    text_set(n2, CLUSCTL_NODE_SET_COMMON_PROPERTIES, L"Description", L"");
    control_put(cluster, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES);
    control_put(network, CLUSCTL_NETWORK_SET_COMMON_PROPERTIES);
    CloseClusterNetwork(network);
    CreateClusterResourceType(cluster, L"Mine", L"Mine", AGENT, 0, 0);
    HEARS(port, RESOURCE_TYPE_ADDED, L"Mine");
    text_set(L"Mine", CLUSCTL_RESOURCE_TYPE_SET_COMMON_PROPERTIES, L"Description", L"x");
    HEARS(port, RESOURCE_TYPE_PROPERTY, L"Mine");
    DeleteClusterResourceType(cluster, L"Mine");
    HEARS(port, RESOURCE_TYPE_DELETED, L"Mine");
}

static void single_objects(HCHANGE port)
{
    HGROUP g = group_on(L"watched", n1), other = group_on(L"other", n1);
    const DWORD flags =
        CLUSTER_CHANGE_GROUP_STATE | CLUSTER_CHANGE_GROUP_DELETED | CLUSTER_CHANGE_HANDLE_CLOSE;

    GIVES(258, take(port, ROOM, 0));
    ULONGLONG began_ms = GetTickCount64();
    GIVES(258, take(port, ROOM, 30));
    CHECK(GetTickCount64() - began_ms >= 29);
    GIVES(6, RegisterClusterNotify(port, flags, NULL, 1));
    OK(RegisterClusterNotify(port, flags, g, 2));
    GIVES(234, take(port, 7, PATIENCE_MS));
    IS(7, length);
    HEARS(port, GROUP_STATE, L"watched");
    IS(2, told.key);
    group_end(other, NULL);
    DeleteClusterGroup(g);
    OK(take(port, ROOM, PATIENCE_MS));
    SAYS(L"watched", text);
    CloseClusterGroup(g);
    HEARS(port, HANDLE_CLOSE, L"watched");
}

static void keys(HCHANGE port)
{
    HKEY key = key_begin(L"Conformance"), below = NULL;
    const DWORD flags = CLUSTER_CHANGE_REGISTRY_NAME | CLUSTER_CHANGE_REGISTRY_VALUE |
                        CLUSTER_CHANGE_REGISTRY_SUBTREE;

    OK(RegisterClusterNotify(port, flags, key, 3));
    ClusterRegCreateKey(key, L"below", 0, KEY_ALL_ACCESS, NULL, &below, NULL);
    HEARS(port, REGISTRY_NAME, L"");
    ResUtilSetDwordValue(below, L"n", 1, NULL);
    HEARS(port, REGISTRY_VALUE, L"below");
    IS(3, told.key);
    ClusterRegCloseKey(below);
    key_end(key, L"Conformance");
}

static DWORD WINAPI waiter(void *port)
{
    DWORD_PTR key;
    DWORD flag, characters = ROOM;
    WCHAR name[ROOM];

    return GetClusterNotify(port, &key, &flag, name, &characters, INFINITE);
}

static void closing(HCHANGE port)
{
    HANDLE thread = CreateThread(NULL, 0, waiter, port, 0, NULL);
    DWORD code = 0;

    IS(WAIT_TIMEOUT, WaitForSingleObject(thread, 20));
    CHECK(CloseClusterNotifyPort(port));
    IS(WAIT_OBJECT_0, WaitForSingleObject(thread, PATIENCE_MS));
    GetExitCodeThread(thread, &code);
    GIVES(6, code);
    CloseHandle(thread);
    FAILS(6, CloseClusterNotifyPort(port));
}

void notify_checks(void)
{
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_ALL,
                                           (DWORD_PTR)&told);

    groups_and_resources(port);
    other_objects(port);
    CloseClusterNotifyPort(port);
    port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, INVALID_HANDLE_VALUE, 0, 0);
    single_objects(port);
    keys(port);
    CHECK(CreateClusterNotifyPort(port, cluster, CLUSTER_CHANGE_NODE_ADDED, 4) == port);
    closing(port);
}
