/* The cluster's resources, as this node's replica has them. Only the daemon knows which other units
 * are resources, and what is planned for them. No stop and no kill depends on its answer. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_ROSTER_H
#define HOLDFAST_RESOURCES_SYSTEMD_ROSTER_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* The list of the cluster's resources; each is a map as returned by the API call resource.list. */
struct roster {
    const struct value *resources;
    size_t count;
    const struct value *self;
};

/* Fetch all resources from the daemon into the arena. Returns false if it does not answer. */
bool roster_fetch_resources(const struct driver *d, struct arena *a, struct roster *ret);

bool resource_state_is(const struct value *resource, const char *state);
/* Return whether `resource` has the same "group" or "owner" as this driver's resource. */
bool roster_shares_field(const struct roster *r, const struct value *resource, const char *field);
/* Find a resource by its name; NULL if there is none. */
const struct value *roster_find_resource(const struct roster *r, const char *name);
/* Find the resource that runs `unit`; NULL if there is none. Of several, prefer one in this
 * driver's group, and then one on this node. */
const struct value *roster_find_resource_of_unit(const struct roster *r, const struct driver *d,
                                                 const struct service *unit, struct arena *a);

#endif
