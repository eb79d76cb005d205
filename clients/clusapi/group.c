/* The API's calls for groups. */
#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/operation.h"
#include "clients/clusapi/registry_store.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/short_wait.h"
#include "clients/clusapi/steps.h"
#include "clients/clusapi/wide.h"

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

static bool group_type_is_free(CLUSGROUP_TYPE type)
{
    return type != ClusGroupTypeCoreCluster && type != ClusGroupTypeAvailableStorage &&
           type != ClusGroupTypeSharedVolume && type != ClusGroupTypeStoragePool;
}

static uint32_t group_type_note(HGROUP handle, CLUSGROUP_TYPE type)
{
    struct object *group = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = object_get_for_change(handle, HANDLE_GROUP, &group);

    if (code == ERROR_SUCCESS)
        code = store_write(group->session,
                           &(struct key_step){"set", key_path_of(HANDLE_GROUP, group->id, &a),
                                              key_value_of_dword("GroupType", type, &a)},
                           1, NULL);
    handled_release(group);
    return code;
}

HGROUP WINAPI CreateClusterGroupEx(HCLUSTER hCluster, LPCWSTR lpszGroupName,
                                   PCLUSTER_CREATE_GROUP_INFO pGroupInfo)
{
    if (pGroupInfo != NULL && (pGroupInfo->dwVersion != CLUSTER_CREATE_GROUP_INFO_VERSION_1 ||
                               !group_type_is_free(pGroupInfo->groupType)))
        return handle_or_error(ERROR_INVALID_PARAMETER, NULL);
    HGROUP group = CreateClusterGroup(hCluster, lpszGroupName);
    if (group == NULL || pGroupInfo == NULL || pGroupInfo->groupType == ClusGroupTypeUnknown)
        return group;
    uint32_t code = group_type_note(group, pGroupInfo->groupType);
    if (code != ERROR_SUCCESS) {
        DeleteClusterGroup(group);
        CloseClusterGroup(group);
    }
    return handle_or_error(code, group);
}

DWORD WINAPI SetClusterGroupNodeList(HGROUP hGroup, DWORD NodeCount, HNODE NodeList[])
{
    struct object *group = NULL;
    struct call_params more = {0};
    uint32_t code = NodeCount == 0 || NodeList != NULL
                        ? object_get_for_change(hGroup, HANDLE_GROUP, &group)
                        : ERROR_INVALID_PARAMETER;

    struct sink *names = params_add(&more, "preferred");
    sink_array(names, NodeCount);
    for (DWORD i = 0; code == ERROR_SUCCESS && i < NodeCount; i++) {
        struct object *node = NULL;

        (void)object_get_argument(group, NodeList[i], HANDLE_NODE, &node);
        if (node != NULL)
            sink_str(names, node->name);
        else
            code = ERROR_INVALID_PARAMETER;
        handled_release(node);
    }
    if (code == ERROR_SUCCESS)
        code = object_send_change(group, &(struct call){.method = "group.set", .more = &more});
    params_release(&more);
    handled_release(group);
    return code;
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
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    uint32_t code = object_read(hGroup, HANDLE_GROUP, &a, &group);
    if (code == ERROR_SUCCESS) {
        value_get_str(group, "owner", 255, &owner);
        code = wide_copy_out(owner, lpszNodeName, lpcchNodeName);
    }
    int state = object_state(code, group);
    return (CLUSTER_GROUP_STATE)state;
}

/* Get the group's state. If the group has failed and a restart or a failover is to come, return
 * Pending. */
static CLUSTER_GROUP_STATE group_progress(HGROUP group)
{
    const struct value *object = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    uint32_t code = object_read(group, HANDLE_GROUP, &a, &object);
    int state = object_state(code, object);
    if (state == ClusterGroupFailed && value_is_true(object, "recovers"))
        state = ClusterGroupPending;
    return (CLUSTER_GROUP_STATE)state;
}

/* Wait until the group is no longer Pending, and get its state. The time-outs of its resources end
 * the wait. */
static CLUSTER_GROUP_STATE group_wait(HGROUP group)
{
    CLUSTER_GROUP_STATE state;

    while ((state = group_progress(group)) == ClusterGroupPending)
        Sleep(SYNCHRONOUS_POLL_MS);
    return state;
}

static DWORD group_wait_online(HGROUP group)
{
    HOLDFAST_OUTCOME outcome;
    DWORD code = operation_await(group, HANDLE_GROUP, INFINITE, &outcome);

    if (code == ERROR_SUCCESS && outcome.Result != HoldfastResultDone)
        return outcome.Result == HoldfastResultFailed ? ERROR_RESOURCE_FAILED
                                                      : ERROR_GROUP_NOT_ONLINE;
    if (code != ERROR_NOT_FOUND)
        return code;
    switch (group_wait(group)) { /* The outcome has expired. */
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

/* Wait a moment for a change that has returned `code` to end in the state `goal`. */
static DWORD group_wait_moment(HGROUP group, DWORD code, CLUSTER_GROUP_STATE goal)
{
    DWORD last_error = GetLastError();

    for (struct short_wait m = short_wait_begin();
         code == ERROR_IO_PENDING && short_wait_backoff(&m);) {
        CLUSTER_GROUP_STATE state = group_progress(group);

        if (state == goal)
            code = operation_get_result_code(group, HANDLE_GROUP);
        if (state != ClusterGroupPending)
            break;
    }
    SetLastError(last_error);
    return code;
}

/* Where a group is. */
struct whereabouts {
    CLUSTER_GROUP_STATE state;
    WCHAR owner[NAME_BYTES_MAX + 1];
};

static struct whereabouts whereabouts_get(HGROUP group)
{
    struct whereabouts w = {0};
    DWORD last_error = GetLastError();

    w.state = GetClusterGroupState(group, w.owner, &(DWORD){ARRAYSIZE(w.owner)});
    SetLastError(last_error);
    return w;
}

/* Return whether a group has left the node where it `was`, for `destination` unless that is NULL. A
 * group that cannot start there goes on, or comes back. */
static bool has_arrived(HGROUP group, const struct whereabouts *was, HNODE destination)
{
    struct whereabouts is = whereabouts_get(group);
    struct object *node = handle_get(destination, HANDLE_NODE);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool arrived = is.state == was->state && is.state != ClusterGroupPending &&
                   (node != NULL ? wcscmp(is.owner, wide_from_utf8(node->name, &a)) == 0
                                 : wcscmp(is.owner, was->owner) != 0);

    handled_release(node);
    return arrived;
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
    DWORD code = OnlineClusterGroupEx(hGroup, hDestinationNode, 0, NULL, 0);
    return group_wait_moment(hGroup, code, ClusterGroupOnline);
}

DWORD WINAPI OfflineClusterGroupEx(HGROUP hGroup, DWORD dwOfflineFlags, PBYTE lpInBuffer,
                                   DWORD cbInBufferSize)
{
    struct change change = {.call = {.method = "group.offline", .flags = dwOfflineFlags},
                            .buffer = lpInBuffer,
                            .buffer_size = cbInBufferSize};
    return operation_queued_as_pending(object_change(hGroup, HANDLE_GROUP, &change));
}

DWORD WINAPI OfflineClusterGroup(HGROUP hGroup)
{
    DWORD code = OfflineClusterGroupEx(hGroup, 0, NULL, 0);
    return group_wait_moment(hGroup, code, ClusterGroupOffline);
}

DWORD WINAPI MoveClusterGroupEx(HGROUP hGroup, HNODE hDestinationNode, DWORD dwMoveFlags,
                                PBYTE lpInBuffer, DWORD cbInBufferSize)
{
    struct change change = {.call = {.method = "group.move", .flags = dwMoveFlags},
                            .node = hDestinationNode,
                            .buffer = lpInBuffer,
                            .buffer_size = cbInBufferSize};
    return operation_queued_as_pending(object_change(hGroup, HANDLE_GROUP, &change));
}

DWORD WINAPI MoveClusterGroup(HGROUP hGroup, HNODE hDestinationNode)
{
    struct object *group = NULL;
    DWORD code = object_get_for_change(hGroup, HANDLE_GROUP, &group);

    if (code != ERROR_SUCCESS)
        return code;
    handled_release(group);
    struct whereabouts was = whereabouts_get(hGroup);
    code = MoveClusterGroupEx(hGroup, hDestinationNode, 0, NULL, 0);
    if (code != ERROR_IO_PENDING || was.state == ClusterGroupStateUnknown)
        return code;
    code = group_wait_moment(hGroup, code, was.state);
    return has_arrived(hGroup, &was, hDestinationNode) ? code : ERROR_IO_PENDING;
}

DWORD WINAPI CancelClusterGroupOperation(HGROUP hGroup, DWORD dwCancelFlags_RESERVED)
{
    struct change change = {.call.method = "group.cancel"};

    return dwCancelFlags_RESERVED == 0 ? object_change(hGroup, HANDLE_GROUP, &change)
                                       : ERROR_INVALID_PARAMETER;
}

DWORD WINAPI OnlineClusterGroupEx2(HGROUP hGroup, HNODE hDestinationNode, DWORD dwOnlineFlags,
                                   PBYTE lpInBuffer, DWORD cbInBufferSize, LPCWSTR)
{
    return OnlineClusterGroupEx(hGroup, hDestinationNode, dwOnlineFlags, lpInBuffer,
                                cbInBufferSize);
}

DWORD WINAPI OfflineClusterGroupEx2(HGROUP hGroup, DWORD dwOfflineFlags, PBYTE lpInBuffer,
                                    DWORD cbInBufferSize, LPCWSTR)
{
    return OfflineClusterGroupEx(hGroup, dwOfflineFlags, lpInBuffer, cbInBufferSize);
}

DWORD WINAPI MoveClusterGroupEx2(HGROUP hGroup, HNODE hDestinationNode, DWORD dwMoveFlags,
                                 PBYTE lpInBuffer, DWORD cbInBufferSize, LPCWSTR)
{
    return MoveClusterGroupEx(hGroup, hDestinationNode, dwMoveFlags, lpInBuffer, cbInBufferSize);
}

/* -------------------------------------------------------------- destroying */

/* The calls that destroy a group: its offline, a wait, and then the deletions. */
enum { FIRST_DELETION = 2 };
struct destruction {
    const struct object *group;
    struct call *steps;
    unsigned count;
    /* While the steps are planned. */
    const struct value *resources;
    bool *is_planned;
    unsigned last_planned;
};

/* Plan the deletion of a resource, before those of its providers. The steps are filled in from the
 * end. Dependencies have no cycles. */
static void deletion_plan(struct destruction *d, const struct value *resource, struct arena *a)
{
    const struct value *providers = value_get(resource, "providers");

    if (resource == NULL || d->is_planned[resource - d->resources->items])
        return;
    d->is_planned[resource - d->resources->items] = true;
    for (uint32_t i = 0; i < array_length(providers); i++)
        deletion_plan(d, tree_find_named(d->resources, reply_string_at(providers, i)), a);
    const struct object o = {.handled.kind = HANDLE_RESOURCE,
                             .session = d->group->session,
                             .name = arena_printf(a, "%s", value_text(resource, "name")),
                             .id = value_number(resource, "id")};
    /* Windows has no flag for this, and the destruction's own offline saves a running guest. */
    struct value *discards = arena_alloc(a, sizeof *discards);

    *discards = tree_map_of(a, "discard_state", tree_bool(true));
    d->steps[--d->last_planned] =
        (struct call){.method = "resource.delete",
                      .name = object_reference(&o, a),
                      .fields = value_is_true(resource, "saved") ? discards : nullptr};
}

static uint32_t destruction_plan(const struct object *group, struct arena *a,
                                 struct destruction *ret)
{
    const struct value *now = NULL;
    uint32_t code = object_fetch(group, a, &now);

    if (code != ERROR_SUCCESS)
        return code;
    struct destruction d = {.group = group, .resources = value_get(now, "resources")};
    const char *name = object_reference(group, a);
    uint32_t resource_count = array_length(d.resources);

    d.last_planned = FIRST_DELETION + resource_count;
    d.count = d.last_planned + 1;
    d.steps = arena_alloc(a, d.count * sizeof *d.steps);
    d.is_planned = arena_alloc(a, (resource_count + 1) * sizeof *d.is_planned);
    d.steps[0] = (struct call){.method = "group.offline", .name = name};
    d.steps[1] = STEP_WAIT;
    d.steps[d.count - 1] = (struct call){.method = "group.delete", .name = name};
    for (uint32_t i = 0; i < resource_count; i++)
        deletion_plan(&d, &d.resources->items[i], a);
    *ret = d;
    return ERROR_SUCCESS;
}

/* Make the steps from `first` on in a dry run. If they are too many, leave out the last resources:
 * the cluster checks for dependent groups before it objects that the group is not empty. */
static uint32_t destruction_rehearse(const struct destruction *d, unsigned first, struct arena *a)
{
    struct session *s = d->group->session;

    if (d->count - first <= STEPS_MAX)
        return dry_run_calls(s, d->steps + first, d->count - first);
    struct call *some = arena_alloc(a, STEPS_MAX * sizeof *some);

    memcpy(some, d->steps + first, STEPS_MAX * sizeof *some);
    some[STEPS_MAX - 1] = d->steps[d->count - 1];
    uint32_t code = dry_run_calls(s, some, STEPS_MAX);
    return code == ERROR_DIR_NOT_EMPTY ? ERROR_SUCCESS : code;
}

/* Take the group offline, and wait for that. A resource whose stop has failed can be deleted. */
static uint32_t group_stop(HGROUP group)
{
    uint32_t code = OfflineClusterGroupEx(group, 0, NULL, 0);

    if (code != ERROR_IO_PENDING)
        return code;
    CLUSTER_GROUP_STATE state = group_wait(group);
    if (state == ClusterGroupStateUnknown)
        return GetLastError();
    if (state == ClusterGroupOffline || state == ClusterGroupFailed)
        return ERROR_SUCCESS;
    code = operation_get_result_code(group, HANDLE_GROUP);
    return code != ERROR_SUCCESS && code != ERROR_IO_PENDING ? code : ERROR_INVALID_STATE;
}

DWORD WINAPI DestroyClusterGroup(HGROUP hGroup)
{
    struct object *group = NULL;
    struct destruction d = {0};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = object_get_for_change(hGroup, HANDLE_GROUP, &group);

    if (code == ERROR_SUCCESS)
        code = destruction_plan(group, &a, &d);
    if (code == ERROR_SUCCESS)
        code = destruction_rehearse(&d, 0, &a);
    if (code == ERROR_SUCCESS)
        code = group_stop(hGroup);
    /* An Offline group refuses an offline if its services run outside the cluster's control. Its
     * definition can be deleted all the same. */
    if ((code == ERROR_INVALID_STATE || code == ERROR_SERVICE_ALREADY_RUNNING) &&
        GetClusterGroupState(hGroup, NULL, NULL) == ClusterGroupOffline)
        code = ERROR_SUCCESS;
    /* The stop may have taken long, and a Failed group may have a resource that still runs. */
    if (code == ERROR_SUCCESS)
        code = destruction_plan(group, &a, &d);
    if (code == ERROR_SUCCESS)
        code = destruction_rehearse(&d, FIRST_DELETION, &a);
    if (code == ERROR_SUCCESS)
        code =
            send_changes(group->session, d.steps + FIRST_DELETION, d.count - FIRST_DELETION, NULL);
    handled_release(group);
    return code;
}
