/* Dispatches the control codes of ClusterControl() and its relatives to their handlers. */
#include "clients/clusapi/control/control.h"

#include "base/text.h"
#include "clients/clusapi/access.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"

#define OF(object) (1U << CLUS_OBJECT_##object)
#define FUNCTION(code) ((DWORD)(code) & ~((DWORD)CLUSCTL_OBJECT_MASK << CLUSCTL_OBJECT_SHIFT))
#define OF_NAMED (OF(RESOURCE) | OF(GROUP) | OF(NODE) | OF(NETWORK) | OF(NETINTERFACE))
#define OF_TYPED (OF(RESOURCE) | OF(RESOURCE_TYPE))
#define OF_ALL (OF_NAMED | OF(RESOURCE_TYPE) | OF(CLUSTER))

static const struct code {
    CLCTL_CODES code;
    unsigned objects;
    control_handler *serve;
    enum property_set set;
} codes[] = {
    {CLCTL_UNKNOWN, OF_ALL, control_return_empty, 0},
    {CLCTL_GET_CHARACTERISTICS, OF_NAMED | OF_TYPED, control_return_zero, 0},
    {CLCTL_GET_FLAGS, OF_NAMED | OF_TYPED, control_return_zero, 0},
    {CLCTL_GET_NAME, OF_NAMED, control_get_name, 0},
    {CLCTL_GET_FQDN, OF(CLUSTER), control_get_name, 0},
    {CLCTL_SET_NAME, OF(RESOURCE), control_set_name, 0},
    {CLCTL_GET_ID, OF_NAMED | OF(GROUPSET), control_get_id, 0},
    {FUNCTION(CLUSCTL_GROUPSET_GET_GROUPS), OF(GROUPSET), control_get_members, 0},
    {FUNCTION(CLUSCTL_GROUPSET_GET_PROVIDER_GROUPS), OF(GROUPSET), control_get_provider_groups, 0},
    {FUNCTION(CLUSCTL_GROUPSET_GET_PROVIDER_GROUPSETS), OF(GROUPSET), control_get_provider_sets, 0},
    {FUNCTION(CLUSCTL_GROUP_GET_PROVIDER_GROUPS), OF(GROUP), control_get_provider_groups, 0},
    {FUNCTION(CLUSCTL_GROUP_GET_PROVIDER_GROUPSETS), OF(GROUP), control_get_provider_sets, 0},
    {CLCTL_GET_NODE, OF(NETINTERFACE), control_get_node, 0},
    {CLCTL_GET_NETWORK, OF(NETINTERFACE), control_get_network, 0},
    {CLCTL_GET_RESOURCE_TYPE, OF(RESOURCE), control_get_type, 0},
    {CLCTL_GET_CLASS_INFO, OF_TYPED, control_get_class, 0},
    /* Return empty lists: no resource type has required dependencies or available disks. */
    {CLCTL_GET_REQUIRED_DEPENDENCIES, OF_TYPED, control_return_zero, 0},
    {CLCTL_STORAGE_GET_AVAILABLE_DISKS, OF(RESOURCE_TYPE), control_return_zero, 0},
    {CLCTL_GET_REGISTRY_CHECKPOINTS, OF_TYPED, control_return_empty, 0},
    {CLCTL_GET_CRYPTO_CHECKPOINTS, OF_TYPED, control_return_empty, 0},
    {CLCTL_GET_FAILURE_INFO, OF(RESOURCE) | OF(GROUP), control_get_failure_info, 0},
    {CLCTL_GET_LAST_MOVE_TIME, OF(GROUP), control_get_last_move, 0},
    {CLCTL_GET_STATE_CHANGE_TIME, OF(RESOURCE), control_get_state_time, 0},
    {CLCTL_QUERY_DELETE, OF(RESOURCE) | OF(GROUP), control_query_delete, 0},
    {CLCTL_QUERY_MAINTENANCE_MODE, OF(RESOURCE), control_query_maintenance, 0},
    {CLCTL_SET_MAINTENANCE_MODE, OF(RESOURCE), control_set_maintenance, 0},
    {CLCTL_CHECK_VOTER_DOWN, OF(CLUSTER), control_check_quorum_without_node, 0},
    {CLCTL_CHECK_VOTER_EVICT, OF(CLUSTER), control_check_quorum_without_node, 0},

    {CLCTL_GET_RO_COMMON_PROPERTIES, OF_ALL, control_get_properties, PROPERTIES_READ_ONLY},
    {CLCTL_GET_COMMON_PROPERTIES, OF_ALL, control_get_properties, PROPERTIES_COMMON},
    {CLCTL_ENUM_COMMON_PROPERTIES, OF_ALL, control_enum_properties, PROPERTIES_COMMON},
    {CLCTL_GET_COMMON_PROPERTY_FMTS, OF_ALL, control_get_formats, PROPERTIES_COMMON},
    {CLCTL_SET_COMMON_PROPERTIES, OF_ALL, control_set_properties, PROPERTIES_COMMON},
    {CLCTL_VALIDATE_COMMON_PROPERTIES, OF_ALL, control_validate_properties, PROPERTIES_COMMON},
    {CLCTL_GET_COMMON_RESOURCE_PROPERTY_FMTS, OF(RESOURCE_TYPE), control_get_resource_formats,
     PROPERTIES_COMMON},

    {CLCTL_GET_RO_PRIVATE_PROPERTIES, OF_ALL, control_return_zero, 0}, /* Empty property list. */
    {CLCTL_GET_PRIVATE_PROPERTIES, OF_ALL, control_get_properties, PROPERTIES_PRIVATE},
    {CLCTL_ENUM_PRIVATE_PROPERTIES, OF_ALL, control_enum_properties, PROPERTIES_PRIVATE},
    {CLCTL_GET_PRIVATE_PROPERTY_FMTS, OF_ALL, control_get_formats, PROPERTIES_PRIVATE},
    {CLCTL_SET_PRIVATE_PROPERTIES, OF_ALL, control_set_properties, PROPERTIES_PRIVATE},
    {CLCTL_VALIDATE_PRIVATE_PROPERTIES, OF_ALL, control_validate_properties, PROPERTIES_PRIVATE},
    {CLCTL_GET_PRIVATE_RESOURCE_PROPERTY_FMTS, OF(RESOURCE_TYPE), control_get_resource_formats,
     PROPERTIES_PRIVATE},
};

/* The arguments common to all Cluster*Control() functions, and the kind of their object. */
struct arguments {
    CLUSTER_CONTROL_OBJECT object;
    enum handle_kind kind;
    void *handle;
    LPCWSTR type;
    HNODE host;
    DWORD code;
    const void *in;
    DWORD in_size;
    void *out;
    DWORD out_size;
    DWORD *ret_size;
};

/* Forward a user-defined control code to the resource, with the API call resource.control. */
static uint32_t forward_user_control_code(struct control *c, const struct object *host)
{
    const struct value *answer = NULL;
    struct arena *a = c->subject.arena;
    const uint8_t *data = NULL;
    size_t len = 0;
    struct call_params more = {0};

    if (!c->object->may_change)
        return access_refuse_change();
    if (host != NULL && !name_equal(host->name, value_text(c->subject.answer, "owner")))
        return ERROR_HOST_NODE_NOT_RESOURCE_OWNER;
    sink_uint(params_add(&more, "code"), c->code);
    if (c->in_size > 0)
        sink_bin(params_add(&more, "data"), c->in, c->in_size);
    struct call call = {.method = "resource.control",
                        .changing = true,
                        .name = object_reference(c->object, a),
                        .more = &more};
    uint32_t result = session_call(c->object->session, &call, a, &answer);
    if (result == ERROR_SUCCESS && value_get_bin(answer, "data", &data, &len))
        bytes_append(&c->out, data, len);
    params_release(&more);
    return result;
}

static uint32_t fetch_control_target(struct control *c, const struct arguments *args)
{
    struct subject *of = &c->subject;
    const char *type = NULL;

    if (args->object != CLUS_OBJECT_RESOURCE_TYPE) {
        of->kind = args->kind;
        return object_fetch(c->object, of->arena, &of->answer);
    }
    uint32_t code = wide_to_utf8(args->type, NAME_BYTES_MAX, of->arena, &type);
    return code != ERROR_SUCCESS ? code : type_look_up(of->session, type, of->arena, &of->type);
}

static uint32_t dispatch_control_code(struct control *c, const struct arguments *args,
                                      const struct object *host)
{
    const DWORD function = FUNCTION(args->code);
    /* Windows encodes these two group control codes with the object type of group sets. */
    bool is_groups = args->code == CLUSCTL_GROUP_GET_PROVIDER_GROUPS ||
                     args->code == CLUSCTL_GROUP_GET_PROVIDER_GROUPSETS;
    DWORD object = is_groups ? CLUS_OBJECT_GROUP : CLUSCTL_GET_CONTROL_OBJECT(args->code);
    const struct code *row = NULL;
    bool is_users = CLUSCTL_GET_USER(args->code) && args->object == CLUS_OBJECT_RESOURCE;

    if (!CLUSCTL_GET_USER(args->code) && object != args->object)
        return ERROR_INVALID_PARAMETER;
    if (args->in == NULL && args->in_size > 0)
        return ERROR_INVALID_PARAMETER;
    for (size_t i = 0; i < ARRAYSIZE(codes); i++)
        if (codes[i].code == function && (codes[i].objects & 1U << args->object) != 0)
            row = &codes[i];
    if (row == NULL && !is_users)
        return ERROR_INVALID_FUNCTION;
    if ((args->code & CLCTL_MODIFY_MASK) != 0 && !c->object->may_change)
        return access_refuse_change();
    uint32_t code = fetch_control_target(c, args);
    if (code != ERROR_SUCCESS)
        return code;
    if (row == NULL)
        return forward_user_control_code(c, host);
    c->set = row->set;
    return row->serve(c);
}

static uint32_t execute_control_code(const struct arguments *args)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct control c = {.handle = args->handle,
                        .object = handle_get(args->handle, args->kind),
                        .subject.arena = &a,
                        .code = args->code,
                        .in = args->in,
                        .in_size = args->in_size};
    struct object *host = NULL;

    if (args->ret_size != NULL)
        *args->ret_size = 0;
    if (c.object == NULL)
        return ERROR_INVALID_HANDLE;
    c.subject.session = c.object->session;
    uint32_t code = object_get_argument(c.object, args->host, HANDLE_NODE, &host);
    if (code == ERROR_SUCCESS)
        code = dispatch_control_code(&c, args, host);
    if (code == ERROR_SUCCESS)
        code = bytes_copy_out(c.out.data, c.out.len, args->out, args->out_size, args->ret_size);
    bytes_release(&c.out);
    handled_release(host);
    handled_release(c.object);
    return code;
}

#define CONTROL_FUNCTION(function, handle_type, object, kind)                                   \
    DWORD WINAPI function(handle_type handle, HNODE host, DWORD code, LPVOID in, DWORD in_size, \
                          LPVOID out, DWORD out_size, LPDWORD ret_size)                         \
    {                                                                                           \
        return execute_control_code(&(struct arguments){object, kind, handle, NULL, host, code, \
                                                        in, in_size, out, out_size, ret_size}); \
    }

CONTROL_FUNCTION(ClusterControl, HCLUSTER, CLUS_OBJECT_CLUSTER, HANDLE_CLUSTER)
CONTROL_FUNCTION(ClusterGroupControl, HGROUP, CLUS_OBJECT_GROUP, HANDLE_GROUP)
CONTROL_FUNCTION(ClusterGroupSetControl, HGROUPSET, CLUS_OBJECT_GROUPSET, HANDLE_GROUP_SET)
CONTROL_FUNCTION(ClusterNodeControl, HNODE, CLUS_OBJECT_NODE, HANDLE_NODE)
CONTROL_FUNCTION(ClusterResourceControl, HRESOURCE, CLUS_OBJECT_RESOURCE, HANDLE_RESOURCE)
CONTROL_FUNCTION(ClusterNetworkControl, HNETWORK, CLUS_OBJECT_NETWORK, HANDLE_NETWORK)
CONTROL_FUNCTION(ClusterNetInterfaceControl, HNETINTERFACE, CLUS_OBJECT_NETINTERFACE,
                 HANDLE_INTERFACE)

DWORD WINAPI ClusterResourceTypeControl(HCLUSTER hCluster, LPCWSTR lpszResourceTypeName,
                                        HNODE hHostNode, DWORD dwControlCode, LPVOID lpInBuffer,
                                        DWORD nInBufferSize, LPVOID lpOutBuffer,
                                        DWORD nOutBufferSize, LPDWORD lpBytesReturned)
{
    return execute_control_code(&(struct arguments){
        CLUS_OBJECT_RESOURCE_TYPE, HANDLE_CLUSTER, hCluster, lpszResourceTypeName, hHostNode,
        dwControlCode, lpInBuffer, nInBufferSize, lpOutBuffer, nOutBufferSize, lpBytesReturned});
}
