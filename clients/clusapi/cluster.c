/* OpenCluster() and the other calls about a cluster as a whole. */
#include "api/witness.h"
#include "clients/clusapi/access.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/listing.h"
#include "clients/clusapi/locate.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

HCLUSTER WINAPI OpenClusterEx(LPCWSTR lpszClusterName, DWORD DesiredAccess, DWORD *GrantedAccess)
{
    struct object o = {0};
    void *handle = NULL;
    DWORD granted = 0;

    uint32_t code = validate_desired_access(DesiredAccess);
    if (code == ERROR_SUCCESS)
        code = locate_cluster(lpszClusterName, &o.session);
    if (code == ERROR_SUCCESS)
        code = access_grant(o.session, DesiredAccess, &granted);
    if (code == ERROR_SUCCESS) {
        o.may_change = o.cluster_may_change = (granted & CLUSAPI_CHANGE_ACCESS) != 0;
        handle = object_handle_new(HANDLE_CLUSTER, &o);
        if (GrantedAccess != NULL)
            *GrantedAccess = granted;
    }
    session_release(o.session);
    return handle_or_error(code, handle);
}

HCLUSTER WINAPI OpenCluster(LPCWSTR lpszClusterName)
{
    return OpenClusterEx(lpszClusterName, GENERIC_ALL, NULL);
}

BOOL WINAPI CloseCluster(HCLUSTER hCluster)
{
    object_close(hCluster, HANDLE_CLUSTER);
    return TRUE;
}

/* Fill in the version of Windows whose behaviour this library has. */
static uint32_t version_fill(LPCLUSTERVERSIONINFO info)
{
    if (info->dwVersionInfoSize != sizeof *info)
        return ERROR_INVALID_PARAMETER;
    memset(info, 0, sizeof *info);
    info->dwVersionInfoSize = sizeof *info;
    info->MajorVersion = 10;
    wcscpy(info->szVendorId, L"Holdfast");
    info->dwClusterHighestVersion = CLUSTER_MAKE_VERSION(NT10_MAJOR_VERSION, 0);
    info->dwClusterLowestVersion = CLUSTER_MAKE_VERSION(NT10_MAJOR_VERSION, 0);
    return ERROR_SUCCESS;
}

DWORD WINAPI GetClusterInformation(HCLUSTER hCluster, LPWSTR lpszClusterName,
                                   LPDWORD lpcchClusterName, LPCLUSTERVERSIONINFO lpClusterInfo)
{
    const char *name = "";
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = ERROR_INVALID_PARAMETER;
    struct object *o = handle_get(hCluster, HANDLE_CLUSTER);

    if (o == NULL)
        return ERROR_INVALID_HANDLE;
    if (lpcchClusterName != NULL)
        code = fetch_cluster_name(o->session, &a, &name);
    if (code == ERROR_SUCCESS && lpClusterInfo != NULL)
        code = version_fill(lpClusterInfo);
    if (code == ERROR_SUCCESS)
        code = wide_copy_out(name, lpszClusterName, lpcchClusterName);
    handled_release(o);
    return code;
}

DWORD WINAPI GetNodeClusterState(LPCWSTR lpszNodeName, LPDWORD pdwClusterState)
{
    return pdwClusterState != NULL ? get_node_cluster_state(lpszNodeName, pdwClusterState)
                                   : ERROR_INVALID_PARAMETER;
}

/* Get the name of the witness, unless that is a machine; "": there is none. Needs quorum. */
static uint32_t read_witness_name(const struct object *o, struct arena *a, const char **ret)
{
    const struct value *node = NULL, *tiebreaker = NULL;
    uint32_t code = object_look_up(o->session, HANDLE_NODE, WITNESS_NAME, a, &node);

    if (code == ERROR_SUCCESS && value_is_true(node, "witness")) {
        *ret = WITNESS_NAME;
        return ERROR_SUCCESS;
    }
    if (code == ERROR_SUCCESS || object_is_missing(HANDLE_NODE, code))
        code = fetch_voting_tiebreaker(o->session, a, &tiebreaker);
    if (code == ERROR_SUCCESS)
        *ret = text_field_is(tiebreaker, "kind", "fencing") ? "fencing"
                                                            : value_text(tiebreaker, "location");
    return code;
}

DWORD WINAPI GetClusterQuorumResource(HCLUSTER hCluster, LPWSTR lpszResourceName,
                                      LPDWORD lpcchResourceName, LPWSTR lpszDeviceName,
                                      LPDWORD lpcchDeviceName, LPDWORD lpdwMaxQuorumLogSize)
{
    struct object *cluster = handle_get(hCluster, HANDLE_CLUSTER);
    const char *witness = "";
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code =
        cluster != NULL ? read_witness_name(cluster, &a, &witness) : ERROR_INVALID_HANDLE;

    handled_release(cluster);
    if (code == ERROR_SUCCESS) {
        if (lpdwMaxQuorumLogSize != NULL)
            *lpdwMaxQuorumLogSize =
                witness[0] != '\0' ? CLUS_HYBRID_QUORUM : CLUS_NODE_MAJORITY_QUORUM;
        code = wide_copy_out("", lpszResourceName, lpcchResourceName);
        uint32_t device_code = wide_copy_out(witness, lpszDeviceName, lpcchDeviceName);
        code = code != ERROR_SUCCESS ? code : device_code;
    }
    return code;
}

DWORD WINAPI SetClusterQuorumResource(HRESOURCE hResource, LPCWSTR, DWORD dwMaxQuoLogSize)
{
    struct object *resource = NULL;
    uint32_t code = object_get_for_change(hResource, HANDLE_RESOURCE, &resource);
    const char *witness = "";
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (code == ERROR_SUCCESS)
        code = read_witness_name(resource, &a, &witness);
    handled_release(resource);
    if (witness[0] != '\0')
        code = ERROR_NOT_SUPPORTED; /* Only `holdfast cluster witness` changes the witness. */
    else if (code == ERROR_SUCCESS && dwMaxQuoLogSize != CLUS_NODE_MAJORITY_QUORUM)
        code = ERROR_NOT_QUORUM_CAPABLE;
    return code;
}
