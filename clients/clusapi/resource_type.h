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
    const char *agent;               /* The type as the cluster knows it; NULL: that is `name`. */
    const struct value *description; /* The answer to type.get. */
    struct key_content key;          /* Empty unless `agent` is set. */
};

/* Returns 0, ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, or an error of the call. */
uint32_t type_look_up(struct session *s, const char *name, struct arena *a, struct type *ret);
/* Fill in only `name`, `agent` and `key`. Any name is accepted. */
uint32_t type_look_up_custom(struct session *s, const char *name, struct arena *a, struct type *t);
/* Get the names of all types, with NULL after the last one. */
uint32_t type_names(struct session *s, struct arena *a, const char ***ret);
/* Get the name of the type of `resource`, which is an answer of the cluster. */
uint32_t type_name_of(struct session *s, const struct value *resource, struct arena *a,
                      const char **ret);
/* Get the resources of a type, as an array. */
uint32_t type_resources(struct session *s, const struct type *t, struct arena *a,
                        const struct value **ret);
/* Get the class of a type, by the name that the cluster knows it by. */
CLUSTER_RESOURCE_CLASS type_class(const char *name);

/* For a new resource of the type `t`: add the properties that it begins with to `more`, and record
 * the name of a type with an `agent` once the resource exists. */
void type_presets_add(const struct type *t, bool separate_monitor, struct call_params *more);
uint32_t type_record_on_resource(const struct type *t, const struct object *resource);

#endif
