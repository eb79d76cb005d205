/* One call of a Cluster*Control() function, as passed to the control code's handler. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_CONTROL_CONTROL_H
#define HOLDFAST_CLIENTS_CLUSAPI_CONTROL_CONTROL_H

#include "clients/clusapi/control/properties.h"

struct control {
    void *handle; /* The object's handle; for a resource type, the cluster's. */
    struct object *object;
    struct subject subject;
    DWORD code;
    enum property_set set; /* Which properties `code` addresses, such as the private ones. */
    const void *in;
    size_t in_size;
    struct bytes out;
};

/* Handles one control code: appends the output to c->out, and returns the call's result. */
typedef uint32_t control_handler(struct control *c);

/* Handlers of the control codes for properties, in property_codes.c. */
control_handler control_get_properties, control_enum_properties, control_get_formats,
    control_get_resource_formats, control_set_properties, control_validate_properties;
/* Handlers of the other control codes, in object_codes.c. */
control_handler control_return_empty, control_return_zero, control_get_name, control_set_name,
    control_get_id, control_get_node, control_get_network, control_get_type, control_get_class,
    control_get_failure_info, control_get_last_move, control_get_state_time, control_query_delete,
    control_query_maintenance, control_set_maintenance, control_check_quorum_without_node,
    control_get_members, control_get_provider_groups, control_get_provider_sets;

#endif
