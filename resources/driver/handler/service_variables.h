/* The environment of a resource's processes. */
#ifndef HOLDFAST_RESOURCES_DRIVER_HANDLER_SERVICE_VARIABLES_H
#define HOLDFAST_RESOURCES_DRIVER_HANDLER_SERVICE_VARIABLES_H

#include "resources/driver/handler/handler.h"

struct driver;

/* Build an environment in the arena: some inherited variables, then `own` (NULL-terminated), then
 * the HOLDFAST_ variables. If a name is set twice, the last value is used. */
const char *const *build_service_environment(const struct handler_context *c,
                                             const char *const *own, struct arena *a);
/* Give a driver that has no guardian the environment of its resource, but without the daemon's
 * socket and the node's directory. So crm_attribute and the like can write nothing. */
void enter_isolated_service_environment(struct driver *d);
/* Get the user and the environment for the commands in a resource's properties, in the arena. The
 * user is NULL if it is that of the monitor process. */
const char *configured_service_user(const struct handler_context *c, struct arena *a);
const char *const *build_command_environment(const struct handler_context *c, struct arena *a);
/* Get the property HostName; "" if it is not set, or the type lacks it. */
const char *configured_host_name(const struct type *t, const struct value *properties,
                                 struct arena *a);

#endif
