/* The API's calls for resources. */
#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/operation.h"
#include "clients/clusapi/resource_type.h"
#include "clients/clusapi/short_wait.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

HRESOURCE WINAPI OpenClusterResourceEx(HCLUSTER hCluster, LPCWSTR lpszResourceName,
                                       DWORD dwDesiredAccess, DWORD *lpdwGrantedAccess)
{
    return object_open(hCluster, HANDLE_RESOURCE, lpszResourceName, dwDesiredAccess,
                       lpdwGrantedAccess);
}

HRESOURCE WINAPI OpenClusterResource(HCLUSTER hCluster, LPCWSTR lpszResourceName)
{
    return OpenClusterResourceEx(hCluster, lpszResourceName, GENERIC_ALL, NULL);
}

BOOL WINAPI CloseClusterResource(HRESOURCE hResource)
{
    return object_close(hResource, HANDLE_RESOURCE);
}

HCLUSTER WINAPI GetClusterFromResource(HRESOURCE hResource)
{
    return object_cluster(hResource, HANDLE_RESOURCE);
}

/* Note the name of its type on a new resource. If that fails, delete the resource again. */
static uint32_t type_note(const struct type *t, HRESOURCE handle)
{
    struct object *resource = NULL;
    uint32_t code = object_get_for_change(handle, HANDLE_RESOURCE, &resource);

    if (code == ERROR_SUCCESS)
        code = store_type_name_on_resource(t, resource);
    handled_release(resource);
    if (code != ERROR_SUCCESS) {
        DeleteClusterResource(handle);
        CloseClusterResource(handle);
    }
    return code;
}

static uint32_t resource_create(const struct object *group, LPCWSTR name, const char *type,
                                DWORD flags, struct arena *a, void **ret)
{
    struct call_params more = {0};
    struct call create = {
        .method = "resource.create", .group = object_reference(group, a), .more = &more};
    struct type t;

    uint32_t code = type_look_up_custom(group->session, type, a, &t);
    create.type = t.agent != NULL ? t.agent : type;
    add_type_defaults(&t, (flags & CLUSTER_RESOURCE_SEPARATE_MONITOR) != 0, &more);
    if (code == ERROR_SUCCESS)
        code = object_create(group, HANDLE_RESOURCE, name, &create, ret);
    params_release(&more);
    return code == ERROR_SUCCESS && t.agent != NULL ? type_note(&t, *ret) : code;
}

HRESOURCE WINAPI CreateClusterResource(HGROUP hGroup, LPCWSTR lpszResourceName,
                                       LPCWSTR lpszResourceType, DWORD dwFlags)
{
    struct object *group = NULL;
    const char *type = NULL;
    void *resource = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    uint32_t code = object_get_for_change(hGroup, HANDLE_GROUP, &group);
    if (code == ERROR_SUCCESS && (dwFlags & ~(DWORD)CLUSTER_RESOURCE_VALID_FLAGS) != 0)
        code = ERROR_INVALID_PARAMETER;
    if (code == ERROR_SUCCESS)
        code = wide_to_utf8(lpszResourceType, NAME_BYTES_MAX, &a, &type);
    if (code == ERROR_SUCCESS)
        code = resource_create(group, lpszResourceName, type, dwFlags, &a, &resource);
    handled_release(group);
    return handle_or_error(code, resource);
}

DWORD WINAPI DeleteClusterResource(HRESOURCE hResource)
{
    struct change change = {.call.method = "resource.delete"};
    DWORD code = object_change(hResource, HANDLE_RESOURCE, &change);

    return code == ERROR_RESOURCE_ONLINE ? ERROR_INVALID_STATE : code;
}

DWORD WINAPI SetClusterResourceName(HRESOURCE hResource, LPCWSTR lpszResourceName)
{
    return object_rename(hResource, HANDLE_RESOURCE, "resource.rename", lpszResourceName);
}

CLUSTER_RESOURCE_STATE WINAPI GetClusterResourceState(HRESOURCE hResource, LPWSTR lpszNodeName,
                                                      LPDWORD lpcchNodeName, LPWSTR lpszGroupName,
                                                      LPDWORD lpcchGroupName)
{
    const struct value *resource = NULL;
    const char *owner = "", *group = "";
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    uint32_t code = object_read(hResource, HANDLE_RESOURCE, &a, &resource);
    if (code == ERROR_SUCCESS) {
        value_get_str(resource, "owner", NAME_BYTES_MAX, &owner);
        value_get_str(resource, "group", NAME_BYTES_MAX, &group);
        /* Copy both names, even if one fails, so that one call returns both lengths. */
        uint32_t owner_code = wide_copy_out(owner, lpszNodeName, lpcchNodeName);
        uint32_t group_code = wide_copy_out(group, lpszGroupName, lpcchGroupName);
        code = owner_code != ERROR_SUCCESS ? owner_code : group_code;
    }
    int state = object_state(code, resource);
    return (CLUSTER_RESOURCE_STATE)state;
}

/* ------------------------------------------------------------- operations */

/* Return whether an online has left `handle` Offline for good: it was not started, since something
 * that it needs has failed, and no restart or failover is to come. */
static bool provider_has_failed(HRESOURCE handle)
{
    struct object *o = handle_get(handle, HANDLE_RESOURCE);
    const struct value *resource = NULL, *group = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (o != NULL && object_fetch(o, &a, &resource) == ERROR_SUCCESS)
        (void)object_look_up(o->session, HANDLE_GROUP, value_text(resource, "group"), &a, &group);
    bool has_failed = value_number(resource, "state_code") == ClusterResourceOffline &&
                      array_length(value_get(resource, "providers")) > 0 &&
                      value_number(group, "state_code") == ClusterGroupFailed &&
                      !value_is_true(group, "recovers");
    handled_release(o);
    return has_failed;
}

/* Wait a moment for a change that has returned `code` to end in the state `goal`. */
static DWORD resource_wait_moment(HRESOURCE resource, DWORD code, CLUSTER_RESOURCE_STATE goal)
{
    DWORD last_error = GetLastError();

    for (struct short_wait m = short_wait_begin();
         code == ERROR_IO_PENDING && short_wait_backoff(&m);) {
        int state = object_read_state(resource, HANDLE_RESOURCE);
        if (state == (int)goal)
            code = operation_get_result_code(resource, HANDLE_RESOURCE);
        else if (state == ClusterResourceOffline && provider_has_failed(resource))
            code = ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED;
        if (state != ClusterResourceOnlinePending && state != ClusterResourceOfflinePending)
            break;
    }
    SetLastError(last_error);
    return code;
}

DWORD WINAPI OnlineClusterResourceEx(HRESOURCE hResource, DWORD dwOnlineFlags, PBYTE lpInBuffer,
                                     DWORD cbInBufferSize)
{
    struct change change = {.call = {.method = "resource.online", .flags = dwOnlineFlags},
                            .buffer = lpInBuffer,
                            .buffer_size = cbInBufferSize};

    return object_change(hResource, HANDLE_RESOURCE, &change);
}

DWORD WINAPI OnlineClusterResourceEx2(HRESOURCE hResource, DWORD dwOnlineFlags, PBYTE lpInBuffer,
                                      DWORD cbInBufferSize, LPCWSTR)
{
    return OnlineClusterResourceEx(hResource, dwOnlineFlags, lpInBuffer, cbInBufferSize);
}

DWORD WINAPI OnlineClusterResource(HRESOURCE hResource)
{
    DWORD code = OnlineClusterResourceEx(hResource, 0, NULL, 0);

    return resource_wait_moment(hResource, code, ClusterResourceOnline);
}

DWORD WINAPI OfflineClusterResourceEx(HRESOURCE hResource, DWORD dwOfflineFlags, PBYTE lpInBuffer,
                                      DWORD cbInBufferSize)
{
    const DWORD reasons = CLUSAPI_RESOURCE_OFFLINE_REASON_BEING_DELETED |
                          CLUSAPI_RESOURCE_OFFLINE_REASON_BEING_RESTARTED |
                          CLUSAPI_RESOURCE_OFFLINE_REASON_PREEMPTED |
                          CLUSAPI_RESOURCE_OFFLINE_REASON_SHUTTING_DOWN;
    struct change change = {
        .call = {.method = "resource.offline", .flags = dwOfflineFlags & ~reasons},
        .buffer = lpInBuffer,
        .buffer_size = cbInBufferSize};

    return operation_queued_as_pending(object_change(hResource, HANDLE_RESOURCE, &change));
}

DWORD WINAPI OfflineClusterResourceEx2(HRESOURCE hResource, DWORD dwOfflineFlags, PBYTE lpInBuffer,
                                       DWORD cbInBufferSize, LPCWSTR)
{
    return OfflineClusterResourceEx(hResource, dwOfflineFlags, lpInBuffer, cbInBufferSize);
}

DWORD WINAPI OfflineClusterResource(HRESOURCE hResource)
{
    DWORD code = OfflineClusterResourceEx(hResource, 0, NULL, 0);

    return resource_wait_moment(hResource, code, ClusterResourceOffline);
}

DWORD WINAPI RestartClusterResource(HRESOURCE hResource, DWORD dwFlags)
{
    struct change change = {.call.method = "resource.restart"};

    if (dwFlags != 0)
        return ERROR_INVALID_PARAMETER;
    DWORD code = object_change(hResource, HANDLE_RESOURCE, &change);
    return resource_wait_moment(hResource, code, ClusterResourceOnline);
}

DWORD WINAPI FailClusterResource(HRESOURCE hResource)
{
    struct object *resource = NULL;
    uint32_t code = object_get_for_change(hResource, HANDLE_RESOURCE, &resource);

    if (code != ERROR_SUCCESS)
        return code;
    int state = object_read_state(hResource, HANDLE_RESOURCE);
    if (state == ClusterResourceOnline)
        code = object_send_change(resource, &(struct call){.method = "resource.fail"});
    else
        code = state == ClusterResourceStateUnknown ? GetLastError() : ERROR_INVALID_STATE;
    handled_release(resource);
    return code == ERROR_INVALID_STATE ? ERROR_RESMON_INVALID_STATE : code;
}

/* ------------------------------------------------------- owners and groups */

static DWORD owner_change(const char *method, HRESOURCE resource, HNODE node)
{
    struct change change = {.call.method = method, .node = node};

    return node != NULL ? object_change(resource, HANDLE_RESOURCE, &change) : ERROR_INVALID_HANDLE;
}

DWORD WINAPI AddClusterResourceNode(HRESOURCE hResource, HNODE hNode)
{
    return owner_change("resource.add_owner", hResource, hNode);
}

DWORD WINAPI RemoveClusterResourceNode(HRESOURCE hResource, HNODE hNode)
{
    return owner_change("resource.remove_owner", hResource, hNode);
}

DWORD WINAPI ChangeClusterResourceGroupEx(HRESOURCE hResource, HGROUP hGroup, ULONGLONG Flags)
{
    struct change change = {.call.method = "resource.move", .group = hGroup};

    if (Flags != 0) /* The only flag is about shared volumes. */
        return ERROR_INVALID_PARAMETER;
    return hGroup != NULL ? object_change(hResource, HANDLE_RESOURCE, &change)
                          : ERROR_INVALID_HANDLE;
}

DWORD WINAPI ChangeClusterResourceGroup(HRESOURCE hResource, HGROUP hGroup)
{
    return ChangeClusterResourceGroupEx(hResource, hGroup, 0);
}

DWORD WINAPI ChangeClusterResourceGroupEx2(HRESOURCE hResource, HGROUP hGroup, ULONGLONG Flags,
                                           LPCWSTR)
{
    return ChangeClusterResourceGroupEx(hResource, hGroup, Flags);
}
