/* OpenCluster() and the other calls about a cluster as a whole. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "clusapi/access.h"
#include "clusapi/handle.h"
#include "clusapi/object.h"
#include "clusapi/session.h"
#include "clusapi/wide.h"

#include <ClusAPI.h>

#define SOCKET_DEFAULT "/run/holdfast/api.sock"
enum { PORT_DEFAULT = 7400, WHERE_BYTES_MAX = 4000 };

/* Get the addresses of nodes that `name` lists; if it is NULL, the address of
 * this machine's node, or those of the user's only login. For a login, write *ret_login too. */
static uint32_t address_find(LPCWSTR name, struct address_list *ret, struct login_choice *ret_login)
{
    const char *where = NULL;
    char *why = NULL;
    struct arena a = {0};
    uint32_t code = ERROR_SUCCESS;

    if (name != NULL) {
        code = wide_to_utf8(name, WHERE_BYTES_MAX, &a, &where);
    } else {
        where = secure_getenv("HOLDFAST_SOCKET");
        if (where == NULL || *where == '\0') {
            bool has_login =
                login_is_default(SOCKET_DEFAULT) && login_choose(NULL, ret_login, ret, &why) == 0;

            free(why);
            why = NULL;
            if (has_login)
                return ERROR_SUCCESS;
            where = SOCKET_DEFAULT;
        }
    }
    if (code == ERROR_SUCCESS && where[0] == '/')
        where = arena_printf(&a, "unix:%s", where);
    if (code == ERROR_SUCCESS)
        code = login_named_in(where) != NULL
                   ? login_choose(login_named_in(where), ret_login, ret, &why)
                   : address_list_parse(where, PORT_DEFAULT, ret);
    free(why);
    arena_release(&a);
    return code;
}

static uint32_t cluster_open(LPCWSTR name, DWORD desired, DWORD *ret_granted, void **ret)
{
    struct address_list given;
    struct login_choice login = {""};
    struct session *session = NULL;

    uint32_t code = access_check(desired);
    if (code == ERROR_SUCCESS)
        code = address_find(name, &given, &login);
    if (code == ERROR_SUCCESS)
        code = session_open_with(&login, &given, &session);
    if (code == ERROR_SUCCESS)
        code = access_grant(session, desired, ret_granted);
    if (code == ERROR_SUCCESS) {
        bool may_change = (*ret_granted & CLUSAPI_CHANGE_ACCESS) != 0;

        *ret = object_handle_new(HANDLE_CLUSTER, &(struct object){.may_change = may_change,
                                                                  .cluster_may_change = may_change,
                                                                  .session = session});
    }
    session_release(session);
    return code;
}

HCLUSTER WINAPI OpenClusterEx(LPCWSTR lpszClusterName, DWORD DesiredAccess, DWORD *GrantedAccess)
{
    void *handle = NULL;
    DWORD granted = 0;
    uint32_t code = cluster_open(lpszClusterName, DesiredAccess, &granted, &handle);

    if (code != ERROR_SUCCESS)
        SetLastError(code);
    else if (GrantedAccess != NULL)
        *GrantedAccess = granted;
    return handle;
}

HCLUSTER WINAPI OpenCluster(LPCWSTR lpszClusterName)
{
    return OpenClusterEx(lpszClusterName, GENERIC_ALL, NULL);
}

BOOL WINAPI CloseCluster(HCLUSTER hCluster)
{
    return object_close(hCluster, HANDLE_CLUSTER);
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
    static const struct call call = {.method = "cluster.status", .stale = true};
    const struct value *status = NULL;
    const char *name = "";
    struct arena a = {0};
    uint32_t code = ERROR_INVALID_PARAMETER;
    struct object *o = handle_get(hCluster, HANDLE_CLUSTER);

    if (o == NULL)
        return ERROR_INVALID_HANDLE;
    if (lpcchClusterName != NULL)
        code = session_call(o->session, &call, &a, &status);
    if (code == ERROR_SUCCESS && lpClusterInfo != NULL)
        code = version_fill(lpClusterInfo);
    if (code == ERROR_SUCCESS) {
        value_get_str(status, "name", 255, &name);
        code = wide_copy_out(name, lpszClusterName, lpcchClusterName);
    }
    arena_release(&a);
    handled_release(o);
    return code;
}

DWORD WINAPI GetNodeClusterState(LPCWSTR lpszNodeName, LPDWORD pdwClusterState)
{
    struct address_list nodes = {0};
    struct login_choice login = {""};
    struct session *session = NULL;

    if (pdwClusterState == NULL)
        return ERROR_INVALID_PARAMETER;
    uint32_t code = address_find(lpszNodeName, &nodes, &login);
    if (code == ERROR_SUCCESS)
        code = session_open_with(&login, &nodes, &session);
    session_release(session);
    if (code == ERROR_SUCCESS || code == ERROR_ACCESS_DENIED) {
        *pdwClusterState = ClusterStateRunning; /* A node that denies access is running. */
        return ERROR_SUCCESS;
    }
    /* If a node on another machine does not answer, the node or the network may be down: return the
     * error. If a socket on this machine does not answer, the node is down. */
    if (lpszNodeName != NULL && !nodes.items[0].is_unix)
        return code;
    *pdwClusterState =
        access(nodes.items[0].host, F_OK) == 0 ? ClusterStateNotRunning : ClusterStateNotConfigured;
    return ERROR_SUCCESS;
}
