/* Manages the copy that is the primary: keeps the record and the server's synchronous standbys in
 * step (rules.h, invariant 3), and sets up the replication user. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_PRIMARY_H
#define HOLDFAST_RESOURCES_POSTGRESQL_PRIMARY_H

#include "resources/types/postgresql/instance.h"

/* Start to manage a server that was just promoted, or that a former driver has left as primary. */
void primary_begin(struct instance *in);
/* Run one reconcile step, and update `in->report`. Needs a view. */
enum driver_outcome primary_reconcile(struct instance *in);
/* Get for how long the server has been unable to write its WAL. */
uint64_t primary_stall_ms(void);

#endif
