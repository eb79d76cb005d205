/* Resource types as the API shows them: those of the cluster, and the names that
 * CreateClusterResourceType() has given to OCF agents. Such a name is a key of the registry,
 * ResourceTypes\NAME, and each resource that was created with it has it as the value Type of its
 * own key. Results live in the caller's arena. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_RESOURCE_TYPE_H
#define HOLDFAST_CLIENTS_CLUSAPI_RESOURCE_TYPE_H

#include "clients/clusapi/registry_store.h"

#include <ClusAPI.h>

struct type {
    const char *name;
    const char *agent; /* The OCF agent behind a program-defined type; NULL for other types. */
    const struct value *description; /* The answer to type.get. */
    struct key_content key;          /* The type's registry key; empty unless `agent` is set. */
};

/* Returns 0, ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, or an error of the call. */
[[nodiscard]] uint32_t type_look_up(struct session *s, const char *name, struct arena *a,
                                    struct type *ret);
/* Look up a program-defined type: fills only `name`, `agent` and `key`. Any name is accepted. */
[[nodiscard]] uint32_t type_look_up_custom(struct session *s, const char *name, struct arena *a,
                                           struct type *t);
/* Get the names of all types, with NULL after the last one. */
[[nodiscard]] uint32_t type_list_names(struct session *s, struct arena *a, const char ***ret);
/* Get the type name that programs see for `resource`, a reply of the cluster. */
[[nodiscard]] uint32_t get_type_name(struct session *s, const struct value *resource,
                                     struct arena *a, const char **ret);
[[nodiscard]] uint32_t list_resources_of_type(struct session *s, const struct type *t,
                                              struct arena *a, const struct value **ret);
/* Get the Windows resource class of a type, given the cluster's name for the type. */
CLUSTER_RESOURCE_CLASS get_resource_class(const char *name);

/* For a new resource of the type `t`: add its initial properties to the API parameters `more`; and
 * after its creation, store a program-defined type's name in the resource's registry key. */
void add_type_defaults(const struct type *t, bool separate_monitor, struct call_params *more);
[[nodiscard]] uint32_t store_type_name_on_resource(const struct type *t,
                                                   const struct object *resource);

#endif
