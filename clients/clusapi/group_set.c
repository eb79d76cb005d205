/* The API's calls for group sets. */
#include "clients/clusapi/object.h"

#include <ClusAPI.h>

HGROUPSET WINAPI CreateClusterGroupSet(HCLUSTER hCluster, LPCWSTR groupSetName)
{
    const struct value *properties = TREE_OF(TREE_PAIR("Copies", tree_uint(UINT32_MAX)));
    struct call create = {.method = "group.create",
                          .fields = TREE_OF(TREE_PAIR("properties", *properties))};
    void *set = NULL;
    struct object *cluster = NULL;
    uint32_t code = object_get_for_change(hCluster, HANDLE_CLUSTER, &cluster);

    if (code == ERROR_SUCCESS)
        code = object_create(cluster, HANDLE_GROUP_SET, groupSetName, &create, &set);
    handled_release(cluster);
    return handle_or_error(code, set);
}

HGROUPSET WINAPI OpenClusterGroupSet(HCLUSTER hCluster, LPCWSTR lpszGroupSetName)
{
    return object_open(hCluster, HANDLE_GROUP_SET, lpszGroupSetName, GENERIC_ALL, NULL);
}

BOOL WINAPI CloseClusterGroupSet(HGROUPSET hGroupSet)
{
    return object_close(hGroupSet, HANDLE_GROUP_SET);
}

DWORD WINAPI DeleteClusterGroupSet(HGROUPSET hGroupSet)
{
    struct change change = {.call.method = "group.delete"};
    uint32_t code = object_change(hGroupSet, HANDLE_GROUP_SET, &change);

    return code == ERROR_GROUP_NOT_FOUND ? ERROR_GROUPSET_NOT_FOUND : code;
}
