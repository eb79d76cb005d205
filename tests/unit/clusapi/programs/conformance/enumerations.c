/* Enumerations, plain and Ex. */
#include "world.h"

static HGROUP g;
static HRESOURCE disk, app;
static WCHAR group_id[ROOM];
static DWORD type;

static DWORD count_of(DWORD types)
{
    HCLUSENUM e = ClusterOpenEnum(cluster, types);
    DWORD count = e != NULL ? ClusterGetEnumCount(e) : MAXDWORD;

    ClusterCloseEnum(e);
    return count;
}

static void of_cluster(void)
{
    HCLUSENUM e = ClusterOpenEnum(cluster, CLUSTER_ENUM_GROUP);
    HGROUP later = group_on(L"later", n1);

    IS(1, ClusterGetEnumCount(e));
    IS(2, count_of(CLUSTER_ENUM_GROUP));
    group_end(later, NULL);
    GIVES(234, ClusterEnum(e, 0, &type, text, room(5)));
    IS(5, length);
    OK(ClusterEnum(e, 0, &type, text, room(6)));
    SAYS(L"group", text);
    IS(CLUSTER_ENUM_GROUP, type);
    GIVES(259, ClusterEnum(e, 1, &type, INTO_TEXT));
    GIVES(6, ClusterGroupEnum((HGROUPENUM)e, 0, &type, INTO_TEXT));
    OK(ClusterCloseEnum(e));
    GIVES(6, ClusterCloseEnum(e));
    IS(3, count_of(CLUSTER_ENUM_NODE));
    IS(5, count_of(CLUSTER_ENUM_NODE | CLUSTER_ENUM_RESOURCE));
    IS(1, count_of((DWORD)CLUSTER_ENUM_INTERNAL_NETWORK));
    IS(0, count_of(CLUSTER_ENUM_SHARED_VOLUME_RESOURCE));
    IS(6 + count_of(CLUSTER_ENUM_RESTYPE | CLUSTER_ENUM_NETWORK | CLUSTER_ENUM_NETINTERFACE),
       count_of(CLUSTER_ENUM_ALL));
    FAILS(87, ClusterOpenEnum(cluster, 0x100));
    FAILS(6, ClusterOpenEnum(NULL, CLUSTER_ENUM_NODE));
}

static void of_group_and_resource(void)
{
    HGROUPENUM e = ClusterGroupOpenEnum(g, CLUSTER_GROUP_ENUM_NODES);

    IS(2, ClusterGroupGetEnumCount(e));
    OK(ClusterGroupEnum(e, 0, &type, INTO_TEXT));
    SAYS(L"n3", text);
    IS(CLUSTER_GROUP_ENUM_NODES, type);
    GIVES(259, ClusterGroupEnum(e, 2, &type, INTO_TEXT));
    OK(ClusterGroupCloseEnum(e));
    e = ClusterGroupOpenEnum(g, CLUSTER_GROUP_ENUM_ALL);
    IS(4, ClusterGroupGetEnumCount(e));
    ClusterGroupCloseEnum(e);
    FAILS(87, ClusterGroupOpenEnum(g, 4));

    HRESENUM r = ClusterResourceOpenEnum(app, CLUSTER_RESOURCE_ENUM_DEPENDS);
    IS(1, ClusterResourceGetEnumCount(r));
    OK(ClusterResourceEnum(r, 0, &type, INTO_TEXT));
    SAYS(L"disk", text);
    OK(ClusterResourceCloseEnum(r));
    r = ClusterResourceOpenEnum(disk, CLUSTER_RESOURCE_ENUM_PROVIDES);
    OK(ClusterResourceEnum(r, 0, &type, INTO_TEXT));
    SAYS(L"app", text);
    IS(CLUSTER_RESOURCE_ENUM_PROVIDES, type);
    ClusterResourceCloseEnum(r);
    OK(RemoveClusterResourceNode(app, n1));
    r = ClusterResourceOpenEnum(app, CLUSTER_RESOURCE_ENUM_NODES);
    IS(2, ClusterResourceGetEnumCount(r));
    ClusterResourceCloseEnum(r);
}

static void of_node(void)
{
    HNODEENUM e = ClusterNodeOpenEnum(n2, CLUSTER_NODE_ENUM_GROUPS);
    HNODEENUMEX ex = ClusterNodeOpenEnumEx(n3, CLUSTER_NODE_ENUM_PREFERRED_GROUPS, NULL);

    IS(1, ClusterNodeGetEnumCount(e));
    OK(ClusterNodeEnum(e, 0, &type, INTO_TEXT));
    SAYS(L"group", text);
    OK(ClusterNodeCloseEnum(e));
    e = ClusterNodeOpenEnum(n2, CLUSTER_NODE_ENUM_NETINTERFACES);
    OK(ClusterNodeEnum(e, 0, &type, INTO_TEXT));
    IS(0, wcsncmp(text, L"n2 - ", 5));
    ClusterNodeCloseEnum(e);
    IS(1, ClusterNodeGetEnumCountEx(ex));
    OK(ClusterNodeEnumEx(ex, 0, &out.item, space(sizeof out)));
    SAYS(group_id, out.item.lpszId);
    OK(ClusterNodeCloseEnumEx(ex));
}

static void with_ids(void)
{
    HCLUSENUMEX e = ClusterOpenEnumEx(cluster, CLUSTER_ENUM_GROUP, NULL);

    IS(1, ClusterGetEnumCountEx(e));
    GIVES(234, ClusterEnumEx(e, 0, &out.item, space(sizeof out.item)));
    IS(sizeof out.item + (37 + 6) * sizeof(WCHAR), size);
    OK(ClusterEnumEx(e, 0, &out.item, &size));
    IS(1, out.item.dwVersion);
    IS(CLUSTER_ENUM_GROUP, out.item.dwType);
    SAYS(group_id, out.item.lpszId);
    SAYS(L"group", out.item.lpszName);
    IS(sizeof L"group", out.item.cbName);
    GIVES(259, ClusterEnumEx(e, 1, &out.item, space(sizeof out)));
    OK(ClusterCloseEnumEx(e));
    FAILS(87, ClusterOpenEnumEx(cluster, CLUSTER_ENUM_GROUP, &type));
}

static void with_properties(void)
{
    HGROUPENUMEX e =
        ClusterGroupOpenEnumEx(cluster, L"Priority\0", sizeof L"Priority\0", L"*\0", 12, 0);
    const CLUSTER_GROUP_ENUM_ITEM *group = &out.group;
    const CLUSTER_RESOURCE_ENUM_ITEM *resource = &out.resource;
    DWORD value = 0;

    IS(1, ClusterGroupGetEnumCountEx(e));
    GIVES(234, ClusterGroupEnumEx(e, 0, &out.group, space(8)));
    OK(ClusterGroupEnumEx(e, 0, &out.group, &size));
    SAYS(L"n2", group->lpszOwnerNode);
    IS(ClusterGroupOffline, group->state);
    OK(ResUtilFindDwordProperty(group->pProperties, group->cbProperties, L"Priority", &value));
    IS(2000, value);
    GIVES(2, ResUtilFindSzProperty(group->pProperties, group->cbProperties, L"Description", NULL));
    OK(ResUtilFindDwordProperty(group->pRoProperties, group->cbRoProperties, L"GroupType", NULL));
    OK(ClusterGroupCloseEnumEx(e));
    FAILS(87, ClusterGroupOpenEnumEx(cluster, L"None\0", sizeof L"None\0", NULL, 0, 0));
    FAILS(87, ClusterGroupOpenEnumEx(cluster, NULL, 0, NULL, 0, 1));

    HRESENUMEX r = ClusterResourceOpenEnumEx(cluster, L"*\0", 12, L"Type\0", sizeof L"Type\0", 0);
    IS(2, ClusterResourceGetEnumCountEx(r));
    OK(ClusterResourceEnumEx(r, 1, &out.resource, space(sizeof out)));
    SAYS(L"group", resource->lpszOwnerGroupName);
    SAYS(group_id, resource->lpszOwnerGroupId);
    OK(ResUtilFindDwordProperty(resource->pProperties, resource->cbProperties, L"PendingTimeout",
                                &value));
    IS(180000, value);
    OK(ResUtilFindSzProperty(resource->pRoProperties, resource->cbRoProperties, L"Type", NULL));
    GIVES(259, ClusterResourceEnumEx(r, 2, &out.resource, space(sizeof out)));
    OK(ClusterResourceCloseEnumEx(r));
    r = ClusterResourceOpenEnumEx(cluster, NULL, 0, NULL, 0, 0);
    OK(ClusterResourceEnumEx(r, 0, &out.resource, space(sizeof out)));
    IS(0, resource->cbProperties + resource->cbRoProperties);
    ClusterResourceCloseEnumEx(r);
}

void enumeration_checks(void)
{
    g = group_on(L"group", n2);
    disk = dummy_in(g, L"disk");
    app = dummy_in(g, L"app");
    id_get(g, CLUSCTL_GROUP_GET_ID, group_id);
    OK(AddClusterResourceDependency(app, disk));
    OK(SetClusterGroupNodeList(g, 2, (HNODE[]){n3, n2}));
    of_cluster();
    of_group_and_resource();
    of_node();
    with_ids();
    with_properties();
    group_end(g, disk, app, NULL);
}
