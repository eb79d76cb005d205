/* Opens the enumerations whose items are names and ids. */
#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/enum/enumeration.h"
#include "clients/clusapi/listing.h"
#include "clients/clusapi/resource_type.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"

static void add_names(struct enumeration *e, DWORD type, const struct value *names)
{
    for (uint32_t i = 0; i < array_length(names); i++)
        enumeration_add(e, type, "", reply_string_at(names, i));
}

/* Add the objects of `kind` as items of `type`; none if `type` is 0. */
static uint32_t add_all_of_kind(struct enumeration *e, const struct object *o, DWORD type,
                                enum handle_kind kind, struct arena *a)
{
    const struct value *objects = NULL;
    uint32_t code = type != 0 ? list_objects(o->session, kind, LISTING_NAMES, a, &objects) : 0;

    VALUE_EACH (item, objects)
        if (type != (DWORD)CLUSTER_ENUM_INTERNAL_NETWORK || value_is_true(item, "carries_cluster"))
            enumeration_add_object(e, type, kind, item);
    return code;
}

/* ---------------------------------------------------------------- cluster */

static uint32_t list_cluster_items(struct enumeration *e, const struct object *o,
                                   const struct enumeration_request *r, struct arena *a)
{
    static const struct {
        DWORD type;
        enum handle_kind kind;
    } parts[] = {
        {CLUSTER_ENUM_RESOURCE, HANDLE_RESOURCE},
        {CLUSTER_ENUM_GROUP, HANDLE_GROUP},
        {CLUSTER_ENUM_NETWORK, HANDLE_NETWORK},
        {CLUSTER_ENUM_NETINTERFACE, HANDLE_INTERFACE},
        {(DWORD)CLUSTER_ENUM_INTERNAL_NETWORK, HANDLE_NETWORK},
    };
    const char **types = NULL;

    if (r->more != NULL)
        return ERROR_INVALID_PARAMETER;
    uint32_t code = add_all_of_kind(e, o, r->types & CLUSTER_ENUM_NODE, HANDLE_NODE, a);
    if (code == ERROR_SUCCESS && (r->types & CLUSTER_ENUM_RESTYPE) != 0)
        code = type_list_names(o->session, a, &types);
    for (; types != NULL && *types != NULL; types++)
        enumeration_add(e, CLUSTER_ENUM_RESTYPE, *types, *types);
    for (size_t i = 0; code == ERROR_SUCCESS && i < ARRAYSIZE(parts); i++)
        code = add_all_of_kind(e, o, r->types & parts[i].type, parts[i].kind, a);
    return code;
}

static void *cluster_enum_open(enum handle_kind kind, HCLUSTER cluster, DWORD types,
                               const void *options)
{
    const DWORD valid = CLUSTER_ENUM_ALL | CLUSTER_ENUM_SHARED_VOLUME_GROUP |
                        CLUSTER_ENUM_SHARED_VOLUME_RESOURCE | (DWORD)CLUSTER_ENUM_INTERNAL_NETWORK;

    return enumeration_open(kind,
                            &(struct enumeration_request){cluster, HANDLE_CLUSTER, types, valid,
                                                          options, list_cluster_items});
}

HCLUSENUM WINAPI ClusterOpenEnum(HCLUSTER hCluster, DWORD dwType)
{
    return cluster_enum_open(HANDLE_CLUSTER_ENUM, hCluster, dwType, NULL);
}

HCLUSENUMEX WINAPI ClusterOpenEnumEx(HCLUSTER hCluster, DWORD dwType, PVOID pOptions)
{
    return cluster_enum_open(HANDLE_CLUSTER_ENUM_EX, hCluster, dwType, pOptions);
}

/* ------------------------------------------------------ groups, resources */

static uint32_t list_group_items(struct enumeration *e, const struct object *o,
                                 const struct enumeration_request *r, struct arena *a)
{
    const struct value *group = NULL;
    uint32_t code = object_fetch(o, a, &group);

    if ((r->types & CLUSTER_GROUP_ENUM_CONTAINS) != 0)
        enumeration_add_all(e, CLUSTER_GROUP_ENUM_CONTAINS, HANDLE_RESOURCE,
                            value_get(group, "resources"));
    if ((r->types & CLUSTER_GROUP_ENUM_NODES) != 0)
        add_names(e, CLUSTER_GROUP_ENUM_NODES, value_get(group, "preferred"));
    return code;
}

HGROUPENUM WINAPI ClusterGroupOpenEnum(HGROUP hGroup, DWORD dwType)
{
    return enumeration_open(HANDLE_GROUP_ENUM, &(struct enumeration_request){
                                                   hGroup, HANDLE_GROUP, dwType,
                                                   CLUSTER_GROUP_ENUM_ALL, NULL, list_group_items});
}

/* Use cluster.status: it lists group sets among the groups, and every version supports it. */
static uint32_t list_group_sets(struct enumeration *e, const struct object *o,
                                const struct enumeration_request *r, struct arena *a)
{
    const struct value *status = NULL;
    uint32_t code =
        session_call(o->session, &(struct call){.method = "cluster.status"}, a, &status);

    VALUE_EACH (group, value_get(status, "groups"))
        if (value_get(group, "copies") != NULL)
            enumeration_add_object(e, r->types, HANDLE_GROUP_SET, group);
    return code;
}

HGROUPSETENUM WINAPI ClusterGroupSetOpenEnum(HCLUSTER hCluster)
{
    return enumeration_open(
        HANDLE_GROUP_SET_ENUM,
        &(struct enumeration_request){hCluster, HANDLE_CLUSTER, 1, 1, NULL, list_group_sets});
}

static uint32_t add_dependent_resources(struct enumeration *e, const struct object *o,
                                        const struct value *resource, struct arena *a)
{
    const struct value *group = NULL;
    uint32_t code =
        object_look_up(o->session, HANDLE_GROUP, value_text(resource, "group"), a, &group);

    VALUE_EACH (other, value_get(group, "resources"))
        if (value_has_str(value_get(other, "providers"), value_text(resource, "name")))
            enumeration_add_object(e, CLUSTER_RESOURCE_ENUM_PROVIDES, HANDLE_RESOURCE, other);
    return code;
}

static uint32_t list_resource_items(struct enumeration *e, const struct object *o,
                                    const struct enumeration_request *r, struct arena *a)
{
    const struct value *resource = NULL, *owners = NULL;
    uint32_t code = object_fetch(o, a, &resource);

    if ((r->types & CLUSTER_RESOURCE_ENUM_DEPENDS) != 0)
        add_names(e, CLUSTER_RESOURCE_ENUM_DEPENDS, value_get(resource, "providers"));
    if (code == ERROR_SUCCESS && (r->types & CLUSTER_RESOURCE_ENUM_PROVIDES) != 0)
        code = add_dependent_resources(e, o, resource, a);
    if (code == ERROR_SUCCESS && (r->types & CLUSTER_RESOURCE_ENUM_NODES) != 0)
        code = list_possible_owners(o->session, resource, a, &owners);
    enumeration_add_all(e, CLUSTER_RESOURCE_ENUM_NODES, HANDLE_NODE, owners);
    return code;
}

HRESENUM WINAPI ClusterResourceOpenEnum(HRESOURCE hResource, DWORD dwType)
{
    return enumeration_open(HANDLE_RESOURCE_ENUM,
                            &(struct enumeration_request){hResource, HANDLE_RESOURCE, dwType,
                                                          CLUSTER_RESOURCE_ENUM_ALL, NULL,
                                                          list_resource_items});
}

static uint32_t list_type_items(struct enumeration *e, const struct object *o,
                                const struct enumeration_request *r, struct arena *a)
{
    const struct value *resources = NULL;
    const char *name = NULL;
    struct type t;

    uint32_t code = wide_to_utf8(r->more, NAME_BYTES_MAX, a, &name);
    if (code == ERROR_SUCCESS)
        code = type_look_up(o->session, name, a, &t);
    if (code == ERROR_SUCCESS && (r->types & CLUSTER_RESOURCE_TYPE_ENUM_NODES) != 0)
        add_names(e, CLUSTER_RESOURCE_TYPE_ENUM_NODES, value_get(t.description, "nodes"));
    if (code == ERROR_SUCCESS && (r->types & CLUSTER_RESOURCE_TYPE_ENUM_RESOURCES) != 0)
        code = list_resources_of_type(o->session, &t, a, &resources);
    enumeration_add_all(e, CLUSTER_RESOURCE_TYPE_ENUM_RESOURCES, HANDLE_RESOURCE, resources);
    return code;
}

HRESTYPEENUM WINAPI ClusterResourceTypeOpenEnum(HCLUSTER hCluster, LPCWSTR lpszResourceTypeName,
                                                DWORD dwType)
{
    return enumeration_open(HANDLE_TYPE_ENUM,
                            &(struct enumeration_request){hCluster, HANDLE_CLUSTER, dwType,
                                                          CLUSTER_RESOURCE_TYPE_ENUM_ALL,
                                                          lpszResourceTypeName, list_type_items});
}

/* -------------------------------------------------------- nodes, networks */

static uint32_t list_node_items(struct enumeration *e, const struct object *o,
                                const struct enumeration_request *r, struct arena *a)
{
    const struct value *node = NULL, *groups = NULL;

    if (r->more != NULL)
        return ERROR_INVALID_PARAMETER;
    uint32_t code = object_fetch(o, a, &node);
    const char *name = value_text(node, "name");
    if ((r->types & CLUSTER_NODE_ENUM_NETINTERFACES) != 0)
        enumeration_add_all(e, CLUSTER_NODE_ENUM_NETINTERFACES, HANDLE_INTERFACE,
                            value_get(node, "interfaces"));
    if (code == ERROR_SUCCESS && r->types != CLUSTER_NODE_ENUM_NETINTERFACES)
        code = list_objects(o->session, HANDLE_GROUP, LISTING_STATES, a, &groups);
    VALUE_EACH (g, groups) {
        if ((r->types & CLUSTER_NODE_ENUM_GROUPS) != 0 && text_field_is(g, "owner", name))
            enumeration_add_object(e, CLUSTER_NODE_ENUM_GROUPS, HANDLE_GROUP, g);
        if ((r->types & CLUSTER_NODE_ENUM_PREFERRED_GROUPS) != 0 &&
            value_has_str(value_get(g, "preferred"), name))
            enumeration_add_object(e, CLUSTER_NODE_ENUM_PREFERRED_GROUPS, HANDLE_GROUP, g);
    }
    return code;
}

static void *node_enum_open(enum handle_kind kind, HNODE node, DWORD types, const void *options)
{
    const DWORD valid = CLUSTER_NODE_ENUM_ALL | CLUSTER_NODE_ENUM_PREFERRED_GROUPS;

    return enumeration_open(kind, &(struct enumeration_request){node, HANDLE_NODE, types, valid,
                                                                options, list_node_items});
}

HNODEENUM WINAPI ClusterNodeOpenEnum(HNODE hNode, DWORD dwType)
{
    return node_enum_open(HANDLE_NODE_ENUM, hNode, dwType, NULL);
}

HNODEENUMEX WINAPI ClusterNodeOpenEnumEx(HNODE hNode, DWORD dwType, PVOID pOptions)
{
    return node_enum_open(HANDLE_NODE_ENUM_EX, hNode, dwType, pOptions);
}

static uint32_t list_interfaces(struct enumeration *e, const struct object *o,
                                const struct enumeration_request *r, struct arena *a)
{
    const struct value *network = NULL;
    uint32_t code = object_fetch(o, a, &network);

    enumeration_add_all(e, r->types, HANDLE_INTERFACE, value_get(network, "interfaces"));
    return code;
}

HNETWORKENUM WINAPI ClusterNetworkOpenEnum(HNETWORK hNetwork, DWORD dwType)
{
    return enumeration_open(HANDLE_NETWORK_ENUM,
                            &(struct enumeration_request){hNetwork, HANDLE_NETWORK, dwType,
                                                          CLUSTER_NETWORK_ENUM_ALL, NULL,
                                                          list_interfaces});
}

/* Resolve the name or ID `wide` to the object's name. A NULL `wide` leaves *ret unchanged. */
static uint32_t resolve_object_name(const struct object *o, enum handle_kind kind, LPCWSTR wide,
                                    struct arena *a, const char **ret)
{
    const struct value *object = NULL;
    const char *name = NULL;

    if (wide == NULL)
        return ERROR_SUCCESS;
    uint32_t code = wide_to_utf8(wide, NAME_BYTES_MAX, a, &name);
    if (code == ERROR_SUCCESS)
        code = object_look_up(o->session, kind, name, a, &object);
    *ret = value_text(object, "name");
    return code;
}

static uint32_t list_matching_interfaces(struct enumeration *e, const struct object *o,
                                         const struct enumeration_request *r, struct arena *a)
{
    const LPCWSTR *names = r->more;
    const char *node = NULL, *network = NULL;
    const struct value *all = NULL;

    uint32_t code = resolve_object_name(o, HANDLE_NODE, names[0], a, &node);
    if (code == ERROR_SUCCESS)
        code = resolve_object_name(o, HANDLE_NETWORK, names[1], a, &network);
    if (code == ERROR_SUCCESS)
        code = list_objects(o->session, HANDLE_INTERFACE, LISTING_NAMES, a, &all);
    VALUE_EACH (item, all)
        if ((node == NULL || text_field_is(item, "node", node)) &&
            (network == NULL || text_field_is(item, "network", network)))
            enumeration_add_object(e, r->types, HANDLE_INTERFACE, item);
    return code;
}

HNETINTERFACEENUM WINAPI ClusterNetInterfaceOpenEnum(HCLUSTER hCluster, LPCWSTR lpszNodeName,
                                                     LPCWSTR lpszNetworkName)
{
    const LPCWSTR names[] = {lpszNodeName, lpszNetworkName};

    return enumeration_open(
        HANDLE_INTERFACE_ENUM,
        &(struct enumeration_request){hCluster, HANDLE_CLUSTER, CLUSTER_ENUM_NETINTERFACE,
                                      CLUSTER_ENUM_ALL, names, list_matching_interfaces});
}

DWORD WINAPI GetClusterNetInterface(HCLUSTER hCluster, LPCWSTR lpszNodeName,
                                    LPCWSTR lpszNetworkName, LPWSTR lpszInterfaceName,
                                    LPDWORD lpcchInterfaceName)
{
    if (lpszNodeName == NULL || lpszNetworkName == NULL)
        return ERROR_INVALID_PARAMETER;
    HNETINTERFACEENUM found = ClusterNetInterfaceOpenEnum(hCluster, lpszNodeName, lpszNetworkName);
    if (found == NULL)
        return GetLastError();
    DWORD code = ClusterNetInterfaceEnum(found, 0, lpszInterfaceName, lpcchInterfaceName);
    ClusterNetInterfaceCloseEnum(found);
    return code == ERROR_NO_MORE_ITEMS ? ERROR_CLUSTER_NETINTERFACE_NOT_FOUND : code;
}
