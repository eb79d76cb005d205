/* The API's calls for networks and interfaces. */
#include "clients/clusapi/answer.h"
#include "clients/clusapi/object.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

HNETWORK WINAPI OpenClusterNetworkEx(HCLUSTER hCluster, LPCWSTR lpszNetworkName,
                                     DWORD dwDesiredAccess, DWORD *lpdwGrantedAccess)
{
    return object_open(hCluster, HANDLE_NETWORK, lpszNetworkName, dwDesiredAccess,
                       lpdwGrantedAccess);
}

HNETWORK WINAPI OpenClusterNetwork(HCLUSTER hCluster, LPCWSTR lpszNetworkName)
{
    return OpenClusterNetworkEx(hCluster, lpszNetworkName, GENERIC_ALL, NULL);
}

BOOL WINAPI CloseClusterNetwork(HNETWORK hNetwork)
{
    return object_close(hNetwork, HANDLE_NETWORK);
}

HCLUSTER WINAPI GetClusterFromNetwork(HNETWORK hNetwork)
{
    return object_cluster(hNetwork, HANDLE_NETWORK);
}

CLUSTER_NETWORK_STATE WINAPI GetClusterNetworkState(HNETWORK hNetwork)
{
    return (CLUSTER_NETWORK_STATE)object_read_state(hNetwork, HANDLE_NETWORK);
}

DWORD WINAPI GetClusterNetworkId(HNETWORK hNetwork, LPWSTR lpszNetworkId, LPDWORD lpcchName)
{
    const struct value *network = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = lpcchName != NULL ? object_read(hNetwork, HANDLE_NETWORK, &a, &network)
                                      : ERROR_INVALID_PARAMETER;

    if (code == ERROR_SUCCESS)
        code = wide_copy_out(format_id(network, HANDLE_NETWORK, &a), lpszNetworkId, lpcchName);
    return code;
}

DWORD WINAPI SetClusterNetworkName(HNETWORK hNetwork, LPCWSTR lpszName)
{
    return object_rename(hNetwork, HANDLE_NETWORK, "network.rename", lpszName);
}

HNETINTERFACE WINAPI OpenClusterNetInterfaceEx(HCLUSTER hCluster, LPCWSTR lpszInterfaceName,
                                               DWORD dwDesiredAccess, DWORD *lpdwGrantedAccess)
{
    return object_open(hCluster, HANDLE_INTERFACE, lpszInterfaceName, dwDesiredAccess,
                       lpdwGrantedAccess);
}

HNETINTERFACE WINAPI OpenClusterNetInterface(HCLUSTER hCluster, LPCWSTR lpszInterfaceName)
{
    return OpenClusterNetInterfaceEx(hCluster, lpszInterfaceName, GENERIC_ALL, NULL);
}

BOOL WINAPI CloseClusterNetInterface(HNETINTERFACE hNetInterface)
{
    return object_close(hNetInterface, HANDLE_INTERFACE);
}

HCLUSTER WINAPI GetClusterFromNetInterface(HNETINTERFACE hNetInterface)
{
    return object_cluster(hNetInterface, HANDLE_INTERFACE);
}

CLUSTER_NETINTERFACE_STATE WINAPI GetClusterNetInterfaceState(HNETINTERFACE hNetInterface)
{
    return (CLUSTER_NETINTERFACE_STATE)object_read_state(hNetInterface, HANDLE_INTERFACE);
}
