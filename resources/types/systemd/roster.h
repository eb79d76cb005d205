/* The cluster's resources, as this node's replica has them. Only the daemon knows which other units
 * are resources, and what is planned for them. No stop and no kill depends on its answer. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_ROSTER_H
#define HOLDFAST_RESOURCES_SYSTEMD_ROSTER_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* Resources are maps as the API's resource.list has them. */
struct roster {
    const struct value *resources;
    size_t count;
    const struct value *self;
};

/* Ask the daemon; the answer is in `a`. Returns false if the daemon does not answer. */
bool roster_read(const struct driver *d, struct arena *a, struct roster *ret);

bool roster_state_is(const struct value *resource, const char *state);
/* Return whether the resource has the same "group" or "owner" as the driver's own. */
bool roster_same_field(const struct roster *r, const struct value *resource, const char *field);
/* Find a resource by its name; NULL if there is none. */
const struct value *roster_find(const struct roster *r, const char *name);
/* Find the resource that runs `unit`; NULL if there is none. Of several, prefer that of the own
 * group, and then one of this node. */
const struct value *roster_find_unit(const struct roster *r, const struct driver *d,
                                     const struct service *unit, struct arena *a);

#endif
