/* The cluster's resources, as this node's replica has them. Only the daemon knows which other units
 * are resources, and what is planned for them. No stop and no kill depends on its answer. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_RESOURCE_LIST_H
#define HOLDFAST_RESOURCES_SYSTEMD_RESOURCE_LIST_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* The list of the cluster's resources; each is a map as returned by the API call resource.list. */
struct resource_list {
    const struct value *resources;
    size_t count;
    const struct value *self;
};

/* Fetch all resources from the daemon into the arena. Returns false if it does not answer. */
bool resource_list_fetch(const struct driver *d, struct arena *a, struct resource_list *ret);

bool resource_state_is(const struct value *resource, const char *state);
/* Return whether `resource` has the same "group" or "owner" as this driver's resource. */
bool resource_field_equals_own(const struct resource_list *r, const struct value *resource,
                               const char *field);
/* Find a resource by its name; NULL if there is none. */
const struct value *resource_list_find_by_name(const struct resource_list *r, const char *name);
/* Find the resource that runs `unit`; NULL if there is none. Of several, prefer one in this
 * driver's group, and then one on this node. */
const struct value *resource_list_find_by_unit(const struct resource_list *r,
                                               const struct driver *d, const struct service *unit,
                                               struct arena *a);

#endif
