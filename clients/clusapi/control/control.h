/* A call of a control function, as the handlers of its code see it. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_CONTROL_CONTROL_H
#define HOLDFAST_CLIENTS_CLUSAPI_CONTROL_CONTROL_H

#include "clients/clusapi/control/properties.h"

struct control {
    void *handle;          /* Of the object; of the cluster for a type. */
    struct object *object; /* The object that `handle` stands for. */
    struct subject subject;
    DWORD code;
    enum property_set set; /* For a code about properties. */
    const void *in;
    size_t in_size;
    struct bytes out;
};

/* Handle one control code. Each appends its answer to c->out, and returns the call's result. */
typedef uint32_t control_handler(struct control *c);

/* property_codes.c */
control_handler control_get_properties, control_enum_properties, control_get_formats,
    control_get_resource_formats, control_set_properties, control_validate_properties;
/* object_codes.c */
control_handler control_nothing, control_get_zero, control_get_name, control_set_name,
    control_get_id, control_get_node, control_get_network, control_get_type, control_get_class,
    control_get_failure_info, control_get_last_move, control_get_state_time, control_query_delete,
    control_query_maintenance, control_set_maintenance, control_check_voter, control_get_members,
    control_get_providers, control_get_provider_sets;

#endif
