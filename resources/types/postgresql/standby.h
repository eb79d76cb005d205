/* Manages a copy that is not the primary: starts its server, lets it follow the primary or fences
 * it, and has it repaired. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_STANDBY_H
#define HOLDFAST_RESOURCES_POSTGRESQL_STANDBY_H

#include "resources/types/postgresql/instance.h"

/* Run one reconcile step, and update `in->report`. Needs a view. If `source` is not NULL, the
 * server fetches WAL from that standby, which must be fenced on the same timeline. */
enum driver_outcome standby_reconcile(struct instance *in, const struct copy *source);
/* Get the end of the WAL that the server had at the last step; 0: it is not known. */
uint64_t standby_position(void);

#endif
