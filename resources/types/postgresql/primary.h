/* Manages the primary copy: keeps the replication record and the server's synchronous standbys in
 * step (rules.h, invariant 3), and sets up the replication user. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_PRIMARY_H
#define HOLDFAST_RESOURCES_POSTGRESQL_PRIMARY_H

#include "resources/types/postgresql/instance.h"

/* Start to manage a server that was just promoted, or that a former driver has left as primary. */
void primary_start_managing(struct instance *in);
/* Run one reconcile step for the primary, and update `in->report`. Needs a loaded `in->view`. */
enum driver_outcome primary_reconcile(struct instance *in);
/* Watch whether the primary can commit, in place of a reconcile step. Needs no cluster state. */
void primary_watch(struct instance *in);
/* Get for how long no client has committed, while a process of the server was stuck. */
uint64_t primary_stuck_ms(void);
/* Get how far the primary had flushed its WAL at the last reconcile step. */
uint64_t primary_wal_position(void);
/* Return whether the server has lately told which standbys stream. */
bool primary_sees_standbys(void);

#endif
