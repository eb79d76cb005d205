/* What the driver knows about the agent pgsqlms, of PostgreSQL Automatic Failover, to get it out of
 * states that it cannot leave. For any other agent these functions do nothing, and return false.
 *
 * The agent takes a dead server for one that is about to finish whatever its control file names. So
 * each of its actions hangs on a server that has died during a shutdown or a crash recovery. */
#ifndef HOLDFAST_RESOURCES_OCF_PGSQLMS_H
#define HOLDFAST_RESOURCES_OCF_PGSQLMS_H

#include "resources/types/ocf/actions.h"

/* Return whether the data directory proves that the server runs; that it does not. Both are false
 * if the directory cannot be read. */
bool pgsqlms_is_up(const struct instance *in);
bool pgsqlms_is_down(const struct instance *in);
/* Return whether the data directory cannot be read; whether it is an unstarted base backup. */
bool pgsqlms_lacks_data(const struct instance *in);
bool pgsqlms_is_restored(const struct instance *in);
/* Return whether the running notification is one at which the agent must publish its position. The
 * promoted copy waits for that forever. */
bool pgsqlms_is_election(const struct instance *in);
/* Return whether the service is known to be dead, although its agent cannot stop it. */
bool pgsqlms_is_dead(const struct instance *in, struct action_result probe);
/* Return whether `probe` has found a server that has died as a primary. */
bool pgsqlms_has_crashed(const struct instance *in, struct action_result probe);
/* Run the crash recovery of such a server, which accepts no connection meanwhile, and shut it down.
 * Blocks for StartTimeout at most. */
enum driver_outcome pgsqlms_recover(const struct instance *in);

/* Call this before an action that may start the server. The agent starts every server as a standby,
 * and a standby refuses a max_connections below that of its control file. So keep the larger value
 * of each such setting, and warn. */
void pgsqlms_keep_limits(struct instance *in);
/* Fail if the disk of the tables is full. The server then runs on and passes the agent's check, but
 * takes no new row. (A full WAL disk stops the server.) */
enum driver_outcome pgsqlms_check_space(const struct instance *in);
bool pgsqlms_lacks_space(const struct instance *in);
/* Warn of a standby that does not follow its primary to a new timeline. */
void pgsqlms_check_timeline(const struct instance *in);

#endif
