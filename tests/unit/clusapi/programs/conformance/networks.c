/* Networks and interfaces, by the one network that every test cluster has. */
#include "world.h"

static void interfaces(void)
{
    OK(GetClusterNetInterface(cluster, L"n2", LOOPBACK, INTO_TEXT));
    SAYS(L"n2 - lo", text);
    HNETINTERFACE adapter = OpenClusterNetInterface(cluster, text);
    HCLUSTER own = GetClusterFromNetInterface(adapter);

    GIVES(234, GetClusterNetInterface(own, L"n2", LOOPBACK, text, room(3)));
    IS(7, length);
    CloseCluster(own);
    GIVES(5042, GetClusterNetInterface(cluster, L"n9", LOOPBACK, INTO_TEXT));
    GIVES(5045, GetClusterNetInterface(cluster, L"n2", L"none", INTO_TEXT));
    FAILS(5047, OpenClusterNetInterface(cluster, L"none"));
    IS(ClusterNetInterfaceUp, GetClusterNetInterfaceState(adapter));
    OK(control_get(adapter, CLUSCTL_NETINTERFACE_GET_NODE));
    SAYS(L"n2", out.text);
    OK(control_get(adapter, CLUSCTL_NETINTERFACE_GET_NETWORK));
    SAYS(LOOPBACK, out.text);
    OK(control_get(adapter, CLUSCTL_NETINTERFACE_GET_RO_COMMON_PROPERTIES));
    SAYS(L"lo", out_text(L"Adapter"));
    SAYS(L"127.0.0.1", out_text(L"Address"));
    CHECK(CloseClusterNetInterface(adapter));
    NO_STATE(6, GetClusterNetInterfaceState(adapter));

    HNETINTERFACEENUM e = ClusterNetInterfaceOpenEnum(cluster, NULL, LOOPBACK);
    OK(ClusterNetInterfaceEnum(e, 2, INTO_TEXT));
    GIVES(259, ClusterNetInterfaceEnum(e, 3, INTO_TEXT));
    OK(ClusterNetInterfaceCloseEnum(e));
}

void network_checks(void)
{
    HNETWORK network = OpenClusterNetwork(cluster, LOOPBACK);
    HNETWORKENUM e = ClusterNetworkOpenEnum(network, CLUSTER_NETWORK_ENUM_NETINTERFACES);
    HCLUSTER own = GetClusterFromNetwork(network);
    DWORD type = 0;

    IS(ClusterNetworkUp, GetClusterNetworkState(network));
    FAILS(5045, OpenClusterNetwork(cluster, L"none"));
    GIVES(234, GetClusterNetworkId(network, text, room(36)));
    OK(GetClusterNetworkId(network, INTO_TEXT));
    CHECK(CloseClusterNetwork(OpenClusterNetwork(own, text)));
    CloseCluster(own);
    IS(3, ClusterNetworkGetEnumCount(e));
    OK(ClusterNetworkEnum(e, 0, &type, INTO_TEXT));
    IS(CLUSTER_NETWORK_ENUM_NETINTERFACES, type);
    OK(ClusterNetworkCloseEnum(e));
    OK(control_get(network, CLUSCTL_NETWORK_GET_RO_COMMON_PROPERTIES));
    SAYS(L"127.0.0.0", out_text(L"Address"));
    SAYS(L"255.0.0.0", out_text(L"AddressMask"));
    IS(ClusterNetworkRoleInternalAndClient,
       dword_of(network, CLUSCTL_NETWORK_GET_COMMON_PROPERTIES, L"Role"));
    OK(SetClusterNetworkName(network, L"inner"));
    OK(control_get(network, CLUSCTL_NETWORK_GET_NAME));
    SAYS(L"inner", out.text);
    GIVES(123, SetClusterNetworkName(network, L""));
    OK(SetClusterNetworkName(network, LOOPBACK));
    CHECK(CloseClusterNetwork(network));
    NO_STATE(6, GetClusterNetworkState(network));
    interfaces();
}
