/* Explains why a copy has no primary, and what the operator can do about that. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_WAITING_H
#define HOLDFAST_RESOURCES_POSTGRESQL_WAITING_H

#include "resources/types/postgresql/instance.h"

/* Get the warning of a copy while no primary runs and none can be promoted; NULL: there is nothing
 * to say. `position` is the end of the copy's WAL, or 0. */
const char *explain_missing_primary(struct instance *in, uint64_t position);
/* Get the warning of a restored backup that the cluster does not recover. */
const char *explain_restored_backup(struct instance *in);

#endif
