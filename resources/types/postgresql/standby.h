/* Manages a PostgreSQL standby: starts its server, lets it follow the primary or stops its WAL
 * reception, and has it repaired. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_STANDBY_H
#define HOLDFAST_RESOURCES_POSTGRESQL_STANDBY_H

#include "resources/types/postgresql/instance.h"

/* Run one reconcile step for a standby, and update `in->report`. Needs a loaded `in->view`. A
 * non-NULL `source` is a fenced standby on the same timeline from which to fetch WAL. */
enum driver_outcome standby_reconcile(struct instance *in, const struct copy *source);
/* Get the standby's end of WAL as of the last reconcile step; 0: unknown. */
uint64_t standby_wal_position(void);
/* Get how far the standby had replayed then, and whether its replay was paused. */
uint64_t standby_replayed_position(void);
bool standby_replay_is_paused(void);
/* Get by how much the standby's replay is behind the primary, even if it does not stream. */
uint64_t standby_lag_bytes(struct instance *in);

#endif
