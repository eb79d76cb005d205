#include "clients/clusapi/notify/filter.h"

#include "base/text.h"
#include "clients/clusapi/registry_store.h"

#define TYPE(name) CLUSTER_OBJECT_TYPE_##name
#define V1(name) CLUSTER_CHANGE_##name
#define V2(name) CLUSTER_CHANGE_##name##_V2

static const struct type_flags flags[TYPE(SHARED_VOLUME) + 1] = {
#define FLAGS(of) \
    .all = V2(of##_ALL), .common = V2(of##_COMMON_PROPERTY), .private = V2(of##_PRIVATE_PROPERTY)
#define OBJECT_FLAGS(of) \
    FLAGS(of), .deleted = V2(of##_DELETED), .state = V2(of##_STATE), .close = V2(of##_HANDLE_CLOSE)
    [TYPE(CLUSTER)] = {FLAGS(CLUSTER), .close = V2(CLUSTER_HANDLE_CLOSE)},
    [TYPE(GROUP)] = {OBJECT_FLAGS(GROUP), .added = V2(CLUSTER_GROUP_ADDED),
                     .added_to = TYPE(CLUSTER)},
    [TYPE(RESOURCE)] = {OBJECT_FLAGS(RESOURCE), .added = V2(GROUP_RESOURCE_ADDED),
                        .added_to = TYPE(GROUP)},
    [TYPE(RESOURCE_TYPE)] = {FLAGS(RESOURCE_TYPE), .deleted = V2(RESOURCE_TYPE_DELETED),
                             .added = V2(CLUSTER_RESOURCE_TYPE_ADDED), .added_to = TYPE(CLUSTER)},
    [TYPE(NETWORK_INTERFACE)] = {OBJECT_FLAGS(NETINTERFACE), .added = V2(NODE_NETINTERFACE_ADDED),
                                 .added_to = TYPE(NODE)},
    [TYPE(NETWORK)] = {OBJECT_FLAGS(NETWORK), .added = V2(CLUSTER_NETWORK_ADDED),
                       .added_to = TYPE(CLUSTER)},
    [TYPE(NODE)] = {OBJECT_FLAGS(NODE), .added = V2(CLUSTER_NODE_ADDED), .added_to = TYPE(CLUSTER)},
    [TYPE(REGISTRY)] = {.all = V2(REGISTRY_ALL), .close = V2(REGISTRY_HANDLE_CLOSE)},
    [TYPE(QUORUM)] = {.all = V2(QUORUM_ALL)},
    [TYPE(SHARED_VOLUME)] = {.all = V2(SHARED_VOLUME_ALL)},
};

/* Maps each version 2 notification flag to the bit that a version 1 port reports. */
static const struct {
    CLUSTER_OBJECT_TYPE type;
    DWORD bit;
    uint64_t flags;
} first_version[] = {
#define PROPERTIES(of) (V2(of##_COMMON_PROPERTY) | V2(of##_PRIVATE_PROPERTY))
    {TYPE(CLUSTER), V1(CLUSTER_RECONNECT), V2(CLUSTER_RECONNECT)},
    {TYPE(CLUSTER), V1(CLUSTER_STATE), V2(CLUSTER_STATE)},
    {TYPE(CLUSTER), V1(GROUP_ADDED), V2(CLUSTER_GROUP_ADDED)},
    {TYPE(CLUSTER), V1(NETWORK_ADDED), V2(CLUSTER_NETWORK_ADDED)},
    {TYPE(CLUSTER), V1(NODE_ADDED), V2(CLUSTER_NODE_ADDED)},
    {TYPE(CLUSTER), V1(RESOURCE_TYPE_ADDED), V2(CLUSTER_RESOURCE_TYPE_ADDED)},
    {TYPE(CLUSTER), V1(CLUSTER_PROPERTY), PROPERTIES(CLUSTER) | V2(CLUSTER_RENAME)},
    {TYPE(GROUP), V1(GROUP_DELETED), V2(GROUP_DELETED)},
    {TYPE(GROUP), V1(GROUP_STATE), V2(GROUP_STATE) | V2(GROUP_OWNER_NODE)},
    {TYPE(GROUP), V1(GROUP_PROPERTY), PROPERTIES(GROUP) | V2(GROUP_PREFERRED_OWNERS)},
    {TYPE(GROUP), V1(RESOURCE_ADDED), V2(GROUP_RESOURCE_ADDED)},
    {TYPE(RESOURCE), V1(RESOURCE_DELETED), V2(RESOURCE_DELETED)},
    {TYPE(RESOURCE), V1(RESOURCE_STATE), V2(RESOURCE_STATE)},
    {TYPE(RESOURCE), V1(RESOURCE_PROPERTY),
     PROPERTIES(RESOURCE) | V2(RESOURCE_OWNER_GROUP) | V2(RESOURCE_DEPENDENCIES) |
         V2(RESOURCE_POSSIBLE_OWNERS)},
    {TYPE(RESOURCE_TYPE), V1(RESOURCE_TYPE_DELETED), V2(RESOURCE_TYPE_DELETED)},
    {TYPE(RESOURCE_TYPE), V1(RESOURCE_TYPE_PROPERTY), PROPERTIES(RESOURCE_TYPE)},
    {TYPE(NETWORK_INTERFACE), V1(NETINTERFACE_DELETED), V2(NETINTERFACE_DELETED)},
    {TYPE(NETWORK_INTERFACE), V1(NETINTERFACE_STATE), V2(NETINTERFACE_STATE)},
    {TYPE(NETWORK_INTERFACE), V1(NETINTERFACE_PROPERTY), PROPERTIES(NETINTERFACE)},
    {TYPE(NETWORK), V1(NETWORK_DELETED), V2(NETWORK_DELETED)},
    {TYPE(NETWORK), V1(NETWORK_STATE), V2(NETWORK_STATE)},
    {TYPE(NETWORK), V1(NETWORK_PROPERTY), PROPERTIES(NETWORK)},
    {TYPE(NODE), V1(NODE_DELETED), V2(NODE_DELETED)},
    {TYPE(NODE), V1(NODE_STATE), V2(NODE_STATE)},
    {TYPE(NODE), V1(NODE_PROPERTY), PROPERTIES(NODE)},
    {TYPE(NODE), V1(NETINTERFACE_ADDED), V2(NODE_NETINTERFACE_ADDED)},
    {TYPE(REGISTRY), V1(REGISTRY_NAME), V2(REGISTRY_NAME)},
    {TYPE(REGISTRY), V1(REGISTRY_VALUE), V2(REGISTRY_VALUE)},
    {TYPE(REGISTRY), V1(REGISTRY_ATTRIBUTES), V2(REGISTRY_ATTRIBUTES)},
    {TYPE(REGISTRY), V1(REGISTRY_SUBTREE), V2(REGISTRY_SUBTREE)},
};

const struct type_flags *filter_flags(CLUSTER_OBJECT_TYPE type)
{
    return &flags[type];
}

CLUSTER_OBJECT_TYPE to_object_type(enum handle_kind kind)
{
    static const CLUSTER_OBJECT_TYPE types[HANDLE_KIND_COUNT] = {
        [HANDLE_CLUSTER] = TYPE(CLUSTER), [HANDLE_GROUP] = TYPE(GROUP),
        [HANDLE_NODE] = TYPE(NODE),       [HANDLE_RESOURCE] = TYPE(RESOURCE),
        [HANDLE_NETWORK] = TYPE(NETWORK), [HANDLE_INTERFACE] = TYPE(NETWORK_INTERFACE),
        [HANDLE_KEY] = TYPE(REGISTRY),
    };

    return types[kind];
}

/* Translate an object type's version 2 notification flags to those of a port of `version`. */
static uint64_t to_port_flags(enum port_version version, DWORD type, uint64_t v2_flags)
{
    uint64_t bits = 0;

    if (version != PORT_V1)
        return v2_flags;
    for (size_t i = 0; i < ARRAYSIZE(first_version); i++)
        if (first_version[i].type == type && (first_version[i].flags & v2_flags) != 0)
            bits |= first_version[i].bit;
    return bits;
}

uint64_t filter_get_valid_flags(enum port_version version, DWORD type)
{
    if (type >= ARRAYSIZE(flags))
        return 0;
    if (version == PORT_V1 && type == TYPE(CLUSTER))
        return V1(ALL);
    return to_port_flags(version, type, flags[type].all) |
           (version == PORT_V1 ? V1(HANDLE_CLOSE) : 0);
}

static bool registration_covers_object(enum port_version version, const struct registration *r,
                                       const struct notice *n)
{
    const struct topic *asked = &r->topic, *changed = &n->topic;

    if (asked->type != changed->type && !(version == PORT_V1 && r->covers_all))
        return false;
    if (n->is_for_subtree)
        return !r->covers_all && key_path_below(asked->name, changed->name) != NULL;
    if (changed->type == TYPE(REGISTRY) && n->flag != PORT_BATCHES) {
        const char *below = key_path_below(changed->name, r->covers_all ? "" : asked->name);

        return below != NULL &&
               (below[0] == '\0' ||
                (r->filter & to_port_flags(version, TYPE(REGISTRY), V2(REGISTRY_SUBTREE))) != 0);
    }
    if (r->covers_all || n->flag == PORT_BATCHES)
        return true;
    /* A reinstalled node has a new ID but is still the same node, so also compare names. */
    if (changed->type == TYPE(NODE) || changed->type == TYPE(RESOURCE_TYPE))
        return name_equal(asked->name, changed->name) ||
               (asked->id != 0 && asked->id == changed->id);
    return asked->id == changed->id;
}

uint64_t filter_match(enum port_version version, const struct registration *r,
                      const struct notice *n)
{
    uint64_t flag = r->filter & to_port_flags(version, n->topic.type, n->flag);

    return flag != 0 && registration_covers_object(version, r, n) ? flag : 0;
}

uint64_t filter_get_handle_close_flag(enum port_version version, const struct registration *r)
{
    if (version == PORT_V1)
        return r->filter & V1(HANDLE_CLOSE);
    /* Never report HANDLE_CLOSE for a type-wide registration: it is tied to no object's handle. */
    return r->covers_all && r->topic.type != TYPE(CLUSTER) ? 0
                                                           : r->filter & flags[r->topic.type].close;
}

bool filter_needs_registry(enum port_version version, const struct registration *r)
{
    for (DWORD type = 0; type < ARRAYSIZE(flags); type++) {
        uint64_t kept = flags[type].private;

        if (type == TYPE(RESOURCE))
            kept = 0;
        else if (type == TYPE(REGISTRY) || type == TYPE(RESOURCE_TYPE))
            kept = ~flags[type].close;
        else if (type == TYPE(CLUSTER))
            kept |= V2(CLUSTER_RESOURCE_TYPE_ADDED);
        if ((version == PORT_V1 || type == r->topic.type) &&
            (r->filter & to_port_flags(version, type, kept)) != 0)
            return true;
    }
    return false;
}
