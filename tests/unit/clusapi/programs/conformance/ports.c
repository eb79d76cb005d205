#include "ports.h"

struct told told;

BOOL hears(HCHANGE port, DWORD flag, LPCWSTR name)
{
    DWORD got = 0;

    while (GetClusterNotify(port, &told.key, &got, told.name, room(ROOM), PATIENCE_MS) == 0)
        if (got == flag && wcscmp(told.name, name) == 0)
            return TRUE;
    return FALSE;
}

BOOL hears_v2(HCHANGE port, CLUSTER_OBJECT_TYPE type, LONGLONG flag, LPCWSTR name)
{
    for (;;) {
        DWORD rooms[] = {ROOM, ROOM, ROOM, ROOM};
        NOTIFY_FILTER_AND_TYPE got;

        memset(&out, 0, sizeof out);
        if (GetClusterNotifyV2(port, &told.key, &got, out.bytes, space(sizeof out), told.id,
                               &rooms[0], told.parent, &rooms[1], told.name, &rooms[2], told.type,
                               &rooms[3], PATIENCE_MS) != 0)
            return FALSE;
        if (got.dwObjectType == (DWORD)type && got.FilterFlags == flag &&
            (name == NULL || wcscmp(told.name, name) == 0))
            return TRUE;
    }
}

HCHANGE port_for_all(DWORD_PTR key)
{
    NOTIFY_FILTER_AND_TYPE all[] = {
        {CLUSTER_OBJECT_TYPE_CLUSTER, CLUSTER_CHANGE_CLUSTER_ALL_V2},
        {CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_CHANGE_GROUP_ALL_V2},
        {CLUSTER_OBJECT_TYPE_RESOURCE, CLUSTER_CHANGE_RESOURCE_ALL_V2},
        {CLUSTER_OBJECT_TYPE_RESOURCE_TYPE, CLUSTER_CHANGE_RESOURCE_TYPE_ALL_V2},
        {CLUSTER_OBJECT_TYPE_NETWORK_INTERFACE, CLUSTER_CHANGE_NETINTERFACE_ALL_V2},
        {CLUSTER_OBJECT_TYPE_NETWORK, CLUSTER_CHANGE_NETWORK_ALL_V2},
        {CLUSTER_OBJECT_TYPE_NODE, CLUSTER_CHANGE_NODE_ALL_V2},
    };

    return CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, all, ARRAYSIZE(all), key);
}
