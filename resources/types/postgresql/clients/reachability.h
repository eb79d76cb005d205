/* Tries the server as a new client would, and warns if that fails. The driver's own session proves
 * little: it is old, local, and the superuser's. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_REACHABILITY_H
#define HOLDFAST_RESOURCES_POSTGRESQL_REACHABILITY_H

#include "resources/types/postgresql/instance.h"

/* Take one step. Needs a loaded `in->view`. `has_reloaded`: the configuration has just changed. */
void reachability_check(struct instance *in, bool has_reloaded);
/* Forget the results about a server that has stopped. */
void reachability_reset(void);

#endif
