/* The API's calls for nodes. */
#include "clients/clusapi/answer.h"
#include "clients/clusapi/object.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

HNODE WINAPI OpenClusterNodeEx(HCLUSTER hCluster, LPCWSTR lpszNodeName, DWORD dwDesiredAccess,
                               DWORD *lpdwGrantedAccess)
{
    return object_open(hCluster, HANDLE_NODE, lpszNodeName, dwDesiredAccess, lpdwGrantedAccess);
}

HNODE WINAPI OpenClusterNode(HCLUSTER hCluster, LPCWSTR lpszNodeName)
{
    return OpenClusterNodeEx(hCluster, lpszNodeName, GENERIC_ALL, NULL);
}

HNODE WINAPI OpenClusterNodeById(HCLUSTER hCluster, DWORD nodeId)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    return OpenClusterNode(hCluster, wide_from_utf8(object_id_text(HANDLE_NODE, nodeId, &a), &a));
}

BOOL WINAPI CloseClusterNode(HNODE hNode)
{
    return object_close(hNode, HANDLE_NODE);
}

HCLUSTER WINAPI GetClusterFromNode(HNODE hNode)
{
    return object_cluster(hNode, HANDLE_NODE);
}

CLUSTER_NODE_STATE WINAPI GetClusterNodeState(HNODE hNode)
{
    return (CLUSTER_NODE_STATE)object_read_state(hNode, HANDLE_NODE);
}

/* Read the node whose daemon answers on this machine's socket. `*ret` lives in `a`. */
static uint32_t node_read_local(struct arena *a, const struct value **ret)
{
    static const struct call call = {.method = "cluster.status", .stale = true};
    const struct value *status = NULL;

    HCLUSTER cluster = OpenClusterEx(NULL, GENERIC_READ, NULL);
    struct object *o = handle_get(cluster, HANDLE_CLUSTER);
    if (o == NULL)
        return GetLastError();
    uint32_t code = session_call(o->session, &call, a, &status);
    handled_release(o);
    CloseCluster(cluster);
    if (code != ERROR_SUCCESS)
        return code;
    *ret = tree_find_named(value_get(status, "nodes"), value_text(status, "node"));
    return *ret != NULL ? ERROR_SUCCESS : ERROR_CLUSTER_LOCAL_NODE_NOT_FOUND;
}

DWORD WINAPI GetClusterNodeId(HNODE hNode, LPWSTR lpszNodeId, LPDWORD lpcchName)
{
    const struct value *node = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = ERROR_INVALID_PARAMETER;

    if (lpcchName != NULL)
        code =
            hNode == NULL ? node_read_local(&a, &node) : object_read(hNode, HANDLE_NODE, &a, &node);
    if (code == ERROR_SUCCESS)
        code = wide_copy_out(format_id(node, HANDLE_NODE, &a), lpszNodeId, lpcchName);
    return code;
}

/* ---------------------------------------------------------------- changes */

DWORD WINAPI PauseClusterNodeEx(HNODE hNode, BOOL bDrainNode, DWORD dwPauseFlags,
                                HNODE hNodeDrainTarget)
{
    struct object *node = NULL, *target = NULL;
    struct call_params more = {0};
    struct call call = {.method = "node.pause", .flags = dwPauseFlags, .more = &more};

    sink_bool(params_add(&more, "drain"), bDrainNode != FALSE);
    uint32_t code = object_get_for_change(hNode, HANDLE_NODE, &node);
    if (code == ERROR_SUCCESS)
        code = object_get_argument(node, hNodeDrainTarget, HANDLE_NODE, &target);
    if (target != NULL)
        sink_str(params_add(&more, "target"), target->name);
    if (code == ERROR_SUCCESS)
        code = object_send_change(node, &call);
    /* The cluster refuses a paused target as it does for a move. Windows has one code for both a
     * paused target and one that is down. */
    if (code == ERROR_SHARING_PAUSED && target != NULL &&
        GetClusterNodeState(hNodeDrainTarget) == ClusterNodePaused)
        code = ERROR_HOST_NODE_NOT_AVAILABLE;
    params_release(&more);
    handled_release(target);
    handled_release(node);
    return code;
}

DWORD WINAPI PauseClusterNode(HNODE hNode)
{
    return PauseClusterNodeEx(hNode, FALSE, 0, NULL);
}

DWORD WINAPI ResumeClusterNodeEx(HNODE hNode, CLUSTER_NODE_RESUME_FAILBACK_TYPE eResumeFailbackType,
                                 DWORD dwResumeFlagsReserved)
{
    struct change change = {.call = {.method = "node.resume", .flags = eResumeFailbackType}};

    return dwResumeFlagsReserved == 0 ? object_change(hNode, HANDLE_NODE, &change)
                                      : ERROR_INVALID_PARAMETER;
}

DWORD WINAPI ResumeClusterNode(HNODE hNode)
{
    return ResumeClusterNodeEx(hNode, DoNotFailbackGroups, 0);
}

DWORD WINAPI EvictClusterNode(HNODE hNode)
{
    struct change change = {.call.method = "node.evict"};

    return object_change(hNode, HANDLE_NODE, &change);
}

DWORD WINAPI EvictClusterNodeEx(HNODE hNode, DWORD dwTimeOut, HRESULT *phrCleanupStatus)
{
    bool was_down = GetClusterNodeState(hNode) == ClusterNodeDown;
    DWORD code = EvictClusterNode(hNode);

    (void)dwTimeOut; /* A node that is up ends by itself as soon as it has the command. */
    if (code != ERROR_SUCCESS)
        return code;
    if (phrCleanupStatus != NULL)
        *phrCleanupStatus = was_down ? HRESULT_FROM_WIN32(ERROR_CLUSTER_NODE_DOWN) : S_OK;
    return was_down ? ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP : ERROR_SUCCESS;
}

DWORD WINAPI PauseClusterNodeEx2(HNODE hNode, BOOL bDrainNode, DWORD dwPauseFlags,
                                 HNODE hNodeDrainTarget, LPCWSTR)
{
    return PauseClusterNodeEx(hNode, bDrainNode, dwPauseFlags, hNodeDrainTarget);
}

DWORD WINAPI ResumeClusterNodeEx2(HNODE hNode,
                                  CLUSTER_NODE_RESUME_FAILBACK_TYPE eResumeFailbackType,
                                  DWORD dwResumeFlagsReserved, LPCWSTR)
{
    return ResumeClusterNodeEx(hNode, eResumeFailbackType, dwResumeFlagsReserved);
}

DWORD WINAPI EvictClusterNodeEx2(HNODE hNode, DWORD dwTimeOut, HRESULT *phrCleanupStatus, LPCWSTR)
{
    return EvictClusterNodeEx(hNode, dwTimeOut, phrCleanupStatus);
}
