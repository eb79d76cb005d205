/* A node stops, nodes are evicted, and one joins that has no OCF agents. The program prints
 * "please: ..." for what only the test can do, and waits for a line in answer. It must run through
 * n1. */
#include <stdio.h>

#include "ports.h"

static HCHANGE first, second;

static void please(const char *what)
{
    char done[16];

    printf("please: %s\n", what);
    CHECK(fgets(done, sizeof done, stdin) != NULL);
}

static void stopped(void)
{
    HGROUP g = group_on(L"g", n1);
    HNETINTERFACE adapter = OpenClusterNetInterface(cluster, L"n3 - lo");

    please("stop n3");
    BECOMES(ClusterNodeDown, GetClusterNodeState(n3));
    HEARS(first, NODE_STATE, L"n3");
    HEARS(first, NETINTERFACE_STATE, L"n3 - lo");
    HEARS_V2(second, CLUSTER, CLUSTER_MEMBERSHIP, NULL);
    IS(TRUE, out.dwords[0]);
    IS(2, out.dwords[1]);
    HEARS_V2(second, NETWORK_INTERFACE, NETINTERFACE_STATE, L"n3 - lo");
    IS(ClusterNetInterfaceUnavailable, out.dwords[0]);
    IS(ClusterNetInterfaceUnavailable, GetClusterNetInterfaceState(adapter));
    GIVES(5050, PauseClusterNode(n3));
    GIVES(5050, ResumeClusterNode(n3));
    GIVES(5005, MoveClusterGroup(g, n3));
    GIVES(5005, OnlineClusterGroup(g, n3));
    GIVES(5005, PauseClusterNodeEx(n1, TRUE, 0, n3));
    OK(GetClusterNodeId(n2, INTO_TEXT));
    OK(control(cluster, CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, text, sizeof text, INTO_OUT));
    IS(CLUSTER_QUORUM_LOST, out.dwords[0]);
    CloseClusterNetInterface(adapter);
    group_end(g, NULL);
}

static void evicted(void)
{
    HRESULT cleanup = S_OK;

    GIVES(5896, EvictClusterNodeEx(n3, 1000, &cleanup));
    CHECK(FAILED(cleanup));
    HEARS(first, NODE_DELETED, L"n3");
    HEARS_V2(second, NODE, NODE_DELETED, L"n3");
    IS(ClusterNodeDown, out.dwords[0]);
    NO_STATE(5042, GetClusterNodeState(n3));
    GIVES(5042, EvictClusterNode(n3));
    FAILS(5047, OpenClusterNetInterface(cluster, L"n3 - lo"));
}

static DWORD nodes_with_agent(void)
{
    HRESTYPEENUM e = ClusterResourceTypeOpenEnum(cluster, AGENT, CLUSTER_RESOURCE_TYPE_ENUM_NODES);
    DWORD count = ClusterResourceTypeGetEnumCount(e);

    ClusterResourceTypeCloseEnum(e);
    return count;
}

static void without_agents(HNODE n4)
{
    HGROUP g = group_on(L"g", n1), there = group_on(L"there", n4);
    HRESOURCE r = CreateClusterResource(g, L"r", AGENT, 0);

    BECOMES(2, nodes_with_agent());
    GIVES(5079, MoveClusterGroup(g, n4));
    OK(RemoveClusterResourceNode(r, n4));
    OK(AddClusterResourceNode(r, n4));
    CHECK(CloseClusterResource(CreateClusterResource(there, L"s", AGENT, 0)));
    group_end(there, NULL);
    group_end(g, r, NULL);
}

static void joined(void)
{
    HRESULT cleanup = E_FAIL;

    please("join n4");
    HEARS(first, NODE_ADDED, L"n4");
    HEARS(first, NETINTERFACE_ADDED, L"n4 - lo");
    HEARS_V2(second, CLUSTER, CLUSTER_NODE_ADDED, L"n4");
    HEARS_V2(second, NODE, NODE_NETINTERFACE_ADDED, L"n4 - lo");
    HNODE n4 = OpenClusterNode(cluster, L"n4");
    BECOMES(ClusterNodeUp, GetClusterNodeState(n4));
    without_agents(n4);
    OK(EvictClusterNodeEx(n4, INFINITE, &cleanup));
    IS(S_OK, cleanup);
    HEARS(first, NETINTERFACE_DELETED, L"n4 - lo");
    HEARS_V2(second, NETWORK_INTERFACE, NETINTERFACE_DELETED, L"n4 - lo");
    CloseClusterNode(n4);
}

void membership_checks(void)
{
    first = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_ALL, 0);
    second = port_for_all(0);
    stopped();
    evicted();
    joined();
    CloseClusterNotifyPort(first);
    CloseClusterNotifyPort(second);
}
