/* Judges a copy by what its server does: whether it has loaded what its configuration asks for, and
 * whether clients would meet the same there as at the primary. It has the server reload when a file
 * of that configuration has changed. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SERVED_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SERVED_H

#include "resources/types/postgresql/instance.h"

/* Observe the server, and update `served` and `is_unlike` of the report, and the warning. Needs a
 * loaded `in->view`. `is_outdated`: the server keeps its last good configuration, so the standbys
 * must not be measured against it. Returns whether the server was told to reload. */
bool served_check(struct instance *in, bool is_outdated);
/* Forget the results about a server that has stopped. */
void served_reset(struct instance *in);

#endif
