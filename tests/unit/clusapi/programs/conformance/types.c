/* Resource types: the built-in ones, and names for OCF agents. */
#include "world.h"

static BOOL is_listed(LPCWSTR name)
{
    HCLUSENUM e = ClusterOpenEnum(cluster, CLUSTER_ENUM_RESTYPE);
    DWORD type, i = 0;

    while (ClusterEnum(e, i++, &type, INTO_TEXT) == 0 && wcscmp(text, name) != 0)
        continue;
    ClusterCloseEnum(e);
    return wcscmp(text, name) == 0;
}

static void built_in(void)
{
    CHECK(is_listed(CLUS_RESTYPE_NAME_GENAPP));
    CHECK(is_listed(CLUS_RESTYPE_NAME_IPADDR));
    OK(control_get(CLUS_RESTYPE_NAME_IPADDR, CLUSCTL_RESOURCE_TYPE_GET_CLASS_INFO));
    IS(CLUS_RESCLASS_NETWORK, out.dwords[0]);
    OK(control_get(L"Dummy", CLUSCTL_RESOURCE_TYPE_GET_PRIVATE_RESOURCE_PROPERTY_FMTS));
    IS(CLUSPROP_FORMAT_DWORD, out_format(L"OnlineDelay"));
    OK(control_get(L"Dummy", CLUSCTL_RESOURCE_TYPE_GET_COMMON_RESOURCE_PROPERTY_FMTS));
    IS(CLUSPROP_FORMAT_DWORD, out_format(L"RestartAction"));
    GIVES(1, control_get(L"Dummy", CLUSCTL_USER_CODE(1, CLUS_OBJECT_RESOURCE_TYPE)));
    GIVES(5089, text_set(L"Dummy", CLUSCTL_RESOURCE_TYPE_SET_COMMON_PROPERTIES, L"Name", L"x"));
    GIVES(50, DeleteClusterResourceType(cluster, L"Dummy"));
    GIVES(183, CreateClusterResourceType(cluster, L"Dummy", L"x", AGENT, 0, 0));
    GIVES(5078, control_get(L"None", CLUSCTL_RESOURCE_TYPE_GET_FLAGS));
    GIVES(5078, DeleteClusterResourceType(cluster, L"None"));
    FAILS(5078, ClusterResourceTypeOpenEnum(cluster, L"None", CLUSTER_RESOURCE_TYPE_ENUM_ALL));
}

static void in_use(void)
{
    HGROUP g = group_on(L"g", n1);
    HRESOURCE r = CreateClusterResource(g, L"r", L"mine", 0);
    HRESOURCE plain = CreateClusterResource(g, L"plain", AGENT, 0);
    HRESTYPEENUM e =
        ClusterResourceTypeOpenEnum(cluster, L"Mine", CLUSTER_RESOURCE_TYPE_ENUM_RESOURCES);
    DWORD type = 0;

    OK(control_get(r, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE));
    SAYS(L"Mine", out.text);
    OK(text_set(r, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, L"fake", L"value"));
    OK(control_get(r, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES));
    SAYS(L"value", out_text(L"fake"));
    IS(7000, dword_of(r, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, L"LooksAlivePollInterval"));
    IS(1, ClusterResourceTypeGetEnumCount(e));
    OK(ClusterResourceTypeEnum(e, 0, &type, INTO_TEXT));
    SAYS(L"r", text);
    IS(CLUSTER_RESOURCE_TYPE_ENUM_RESOURCES, type);
    OK(ClusterResourceTypeCloseEnum(e));
    e = ClusterResourceTypeOpenEnum(cluster, L"Mine", CLUSTER_RESOURCE_TYPE_ENUM_NODES);
    IS(3, ClusterResourceTypeGetEnumCount(e));
    ClusterResourceTypeCloseEnum(e);
    GIVES(145, DeleteClusterResourceType(cluster, L"Mine"));
    FAILS(5078, CreateClusterResource(g, L"s", L"ocf:heartbeat:NoSuchAgent", 0));
    group_end(g, r, plain, NULL);
}

void type_checks(void)
{
    built_in();
    GIVES(120, CreateClusterResourceType(cluster, L"Mine", L"Shown", L"mine.dll", 0, 0));
    OK(CreateClusterResourceType(cluster, L"Mine", L"Shown",
                                 L"/usr/lib/ocf/resource.d/heartbeat/Dummy", 7000, 9000));
    GIVES(183, CreateClusterResourceType(cluster, L"MINE", L"Shown", AGENT, 0, 0));
    CHECK(is_listed(L"Mine"));
    IS(9000,
       dword_of(L"Mine", CLUSCTL_RESOURCE_TYPE_GET_COMMON_PROPERTIES, L"IsAlivePollInterval"));
    SAYS(L"Shown", out_text(L"Name"));
    OK(control_get(L"Mine", CLUSCTL_RESOURCE_TYPE_GET_RO_COMMON_PROPERTIES));
    SAYS(AGENT, out_text(L"DllName"));
    in_use();
    OK(DeleteClusterResourceType(cluster, L"Mine"));
    CHECK(!is_listed(L"Mine"));
}
