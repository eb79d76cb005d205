/* One pass of the driver's reconcile loop: read the cluster state, take a step in the copy's role,
 * check the server's health, and publish status and score. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ROUND_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ROUND_H

#include "resources/types/postgresql/instance.h"

/* Run one reconcile pass on the cluster state just read, which may be empty. `source` is as for
 * standby_reconcile(). Returns DRIVER_DONE, or how the copy has failed. */
enum driver_outcome reconcile_pg_instance(struct instance *in, const struct copy *source);
/* Return whether this copy is the primary, and Replication lets its standbys lack commits. */
bool is_asynchronous_primary(const struct instance *in);

#endif
