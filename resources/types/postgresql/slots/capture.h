/* Lets the logical slots of change data capture follow the primary, by PostgreSQL's own failover
 * slots. Does nothing before version 17, or unless wal_level is logical. Blocks for seconds at
 * most.
 *
 * Invariant: a consumer gets no change that the next primary lacks. Each standby that could be
 * promoted streams through a slot that is in the primary's synchronized_standby_slots. The server
 * holds a consumer back until all of those have the change, so a standby that has stopped streaming
 * is taken off that list, but only after it has left the replication record. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_CAPTURE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_CAPTURE_H

#include "resources/types/postgresql/instance.h"

#define STREAM_SLOT_PREFIX "holdfast_to_"

/* Keep the server's slots in order, and update `in->report`. Needs a loaded `in->view`. */
void capture_reconcile(struct instance *in);
/* Have the consumers wait for these standbys. */
void capture_wait_for_standbys(struct instance *in, uint64_t standbys);
/* Get the slot through which this standby is to stream from the primary; NULL: none. */
const char *capture_stream_slot(struct instance *in);
/* Look at the primary's failover slots now. Returns why the target of the promotion's move could
 * not continue them; NULL if it could. */
const char *capture_check_target(struct instance *in);

#endif
