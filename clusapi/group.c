/* The API's calls for groups. */
#include "base/error.h"
#include "clusapi/object.h"
#include "clusapi/wide.h"

#include <ClusAPI.h>

enum { SYNCHRONOUS_POLL_MS = 100 };

HGROUP WINAPI OpenClusterGroupEx(HCLUSTER hCluster, LPCWSTR lpszGroupName, DWORD dwDesiredAccess,
                                 DWORD *lpdwGrantedAccess)
{
    return object_open(hCluster, HANDLE_GROUP, lpszGroupName, dwDesiredAccess, lpdwGrantedAccess);
}

HGROUP WINAPI OpenClusterGroup(HCLUSTER hCluster, LPCWSTR lpszGroupName)
{
    return OpenClusterGroupEx(hCluster, lpszGroupName, GENERIC_ALL, NULL);
}

BOOL WINAPI CloseClusterGroup(HGROUP hGroup)
{
    return object_close(hGroup, HANDLE_GROUP);
}

HCLUSTER WINAPI GetClusterFromGroup(HGROUP hGroup)
{
    return object_cluster(hGroup, HANDLE_GROUP);
}

HGROUP WINAPI CreateClusterGroup(HCLUSTER hCluster, LPCWSTR lpszGroupName)
{
    struct call create = {.method = "group.create"};
    void *group = NULL;
    struct object *cluster = NULL;
    uint32_t code = object_get_for_change(hCluster, HANDLE_CLUSTER, &cluster);

    if (code == ERROR_SUCCESS)
        code = object_create(cluster, HANDLE_GROUP, lpszGroupName, &create, &group);
    handled_release(cluster);
    return handle_or_error(code, group);
}

DWORD WINAPI DeleteClusterGroup(HGROUP hGroup)
{
    struct change change = {.call.method = "group.delete"};
    return object_change(hGroup, HANDLE_GROUP, &change);
}

DWORD WINAPI SetClusterGroupName(HGROUP hGroup, LPCWSTR lpszGroupName)
{
    return object_rename(hGroup, HANDLE_GROUP, "group.rename", lpszGroupName);
}

CLUSTER_GROUP_STATE WINAPI GetClusterGroupState(HGROUP hGroup, LPWSTR lpszNodeName,
                                                LPDWORD lpcchNodeName)
{
    const struct value *group = NULL;
    const char *owner = "";
    struct arena a = {0};

    uint32_t code = object_read(hGroup, HANDLE_GROUP, &a, &group);
    if (code == ERROR_SUCCESS) {
        value_get_str(group, "owner", 255, &owner);
        code = wide_copy_out(owner, lpszNodeName, lpcchNodeName);
    }
    int state = object_state(code, group);
    arena_release(&a);
    return (CLUSTER_GROUP_STATE)state;
}

/* Get the group's state. If the group has failed and a restart or a failover is to come, return
 * Pending. */
static CLUSTER_GROUP_STATE group_progress(HGROUP group)
{
    const struct value *object = NULL;
    struct arena a = {0};

    uint32_t code = object_read(group, HANDLE_GROUP, &a, &object);
    int state = object_state(code, object);
    if (state == ClusterGroupFailed && value_is_true(object, "recovers"))
        state = ClusterGroupPending;
    arena_release(&a);
    return (CLUSTER_GROUP_STATE)state;
}

/* Wait until a group that is coming online is no longer Pending. */
static DWORD group_wait_online(HGROUP group)
{
    CLUSTER_GROUP_STATE state;
    while ((state = group_progress(group)) == ClusterGroupPending)
        Sleep(SYNCHRONOUS_POLL_MS);
    switch (state) {
    case ClusterGroupOnline:
        return ERROR_SUCCESS;
    case ClusterGroupStateUnknown:
        return GetLastError();
    case ClusterGroupFailed:
        return ERROR_RESOURCE_FAILED;
    default:
        return ERROR_GROUP_NOT_ONLINE;
    }
}

DWORD WINAPI OnlineClusterGroupEx(HGROUP hGroup, HNODE hDestinationNode, DWORD dwOnlineFlags,
                                  PBYTE lpInBuffer, DWORD cbInBufferSize)
{
    struct change change = {.call = {.method = "group.online", .flags = dwOnlineFlags},
                            .node = hDestinationNode,
                            .buffer = lpInBuffer,
                            .buffer_size = cbInBufferSize};
    DWORD code = object_change(hGroup, HANDLE_GROUP, &change);
    if (code == ERROR_IO_PENDING && (dwOnlineFlags & CLUSAPI_GROUP_ONLINE_SYNCHRONOUS) != 0)
        code = group_wait_online(hGroup);
    return code;
}

DWORD WINAPI OnlineClusterGroup(HGROUP hGroup, HNODE hDestinationNode)
{
    return OnlineClusterGroupEx(hGroup, hDestinationNode, 0, NULL, 0);
}

DWORD WINAPI OfflineClusterGroupEx(HGROUP hGroup, DWORD dwOfflineFlags, PBYTE lpInBuffer,
                                   DWORD cbInBufferSize)
{
    struct change change = {.call = {.method = "group.offline", .flags = dwOfflineFlags},
                            .buffer = lpInBuffer,
                            .buffer_size = cbInBufferSize};
    return object_change(hGroup, HANDLE_GROUP, &change);
}

DWORD WINAPI OfflineClusterGroup(HGROUP hGroup)
{
    return OfflineClusterGroupEx(hGroup, 0, NULL, 0);
}

DWORD WINAPI MoveClusterGroupEx(HGROUP hGroup, HNODE hDestinationNode, DWORD dwMoveFlags,
                                PBYTE lpInBuffer, DWORD cbInBufferSize)
{
    struct change change = {.call = {.method = "group.move", .flags = dwMoveFlags},
                            .node = hDestinationNode,
                            .buffer = lpInBuffer,
                            .buffer_size = cbInBufferSize};
    return object_change(hGroup, HANDLE_GROUP, &change);
}

DWORD WINAPI MoveClusterGroup(HGROUP hGroup, HNODE hDestinationNode)
{
    return MoveClusterGroupEx(hGroup, hDestinationNode, 0, NULL, 0);
}
