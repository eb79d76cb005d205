/* The environment of a resource's processes. */
#ifndef HOLDFAST_RESOURCES_HANDLER_SERVICE_VARIABLES_H
#define HOLDFAST_RESOURCES_HANDLER_SERVICE_VARIABLES_H

#include "resources/handler/handler.h"

/* Get some of the monitor's variables, then `own` (NULL after the last), then Holdfast's, in `a`.
 * If a name is set twice, the last value is used. */
const char *const *environment_make(const struct handler_context *c, const char *const *own,
                                    struct arena *a);
/* Get the user and the environment of the commands in the resource's properties, in `a`. The user
 * is NULL for the monitor's own. */
const char *environment_user(const struct handler_context *c, struct arena *a);
const char *const *environment_of_commands(const struct handler_context *c, struct arena *a);

#endif
