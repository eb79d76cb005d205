/* Starts the server for a promotion that begins a new lineage: a forced one, or the recovery of a
 * restored backup. Blocks while a running server shuts down.
 *
 * Invariant: such a promotion begins a new timeline, and asks the archive which numbers are taken.
 * On its former timeline the server would write other WAL under names that the archive has. And
 * beside a later timeline of the abandoned history, each restore would follow that one. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_RECOVERY_H
#define HOLDFAST_RESOURCES_POSTGRESQL_RECOVERY_H

#include "resources/types/postgresql/instance.h"

/* Like server_start(), for a server that may be running as a standby. Unless the directory has a
 * recovery prepared, the server then runs as a standby, and waits for its promotion. */
const char *recovery_start_server(struct instance *in, const char *role);

#endif
