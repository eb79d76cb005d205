/* What the driver knows about the agent pgsqlms, of PostgreSQL Automatic Failover, to get it out of
 * states that it cannot leave. For any other agent these functions do nothing, and return false.
 *
 * The agent takes a dead server for one that is about to finish whatever its control file names. So
 * each of its actions hangs on a server that has died during a shutdown or a crash recovery. */
#ifndef HOLDFAST_RESOURCES_OCF_PGSQLMS_H
#define HOLDFAST_RESOURCES_OCF_PGSQLMS_H

#include "resources/types/ocf/actions.h"

/* Return whether the data directory proves that PostgreSQL runs, or that it does not run. Both are
 * false if the directory cannot be read. */
bool pgsqlms_server_is_up(const struct instance *in);
bool pgsqlms_server_is_down(const struct instance *in);
/* Return whether the data directory is unreadable, or is a base backup that never started. */
bool pgsqlms_data_is_unreadable(const struct instance *in);
bool pgsqlms_data_is_from_backup(const struct instance *in);
/* Return whether the current notification is `pre promote`, at which the agent must publish its WAL
 * position. The promoted copy waits for that position forever. */
bool pgsqlms_notify_is_pre_promote(const struct instance *in);
/* Return whether the service is known to be dead, although its agent cannot stop it. */
bool pgsqlms_server_is_dead(const struct instance *in, struct action_result probe);
bool pgsqlms_has_crashed(const struct instance *in, struct action_result probe);
/* Run the crash recovery of a crashed primary, which accepts no connection meanwhile, and shut it
 * down. Blocks for StartTimeout at most. */
enum driver_outcome pgsqlms_recover(const struct instance *in);

/* Call this before an action that may start the server. The agent starts every server as a standby,
 * and a standby refuses a max_connections below that of its control file. So keep the larger value
 * of each such setting, and warn. */
void pgsqlms_keep_control_file_limits(struct instance *in);
/* Fail if the disk with the tables is full: PostgreSQL would keep running and pass the agent's
 * monitor action, but accept no new row. (A full WAL disk stops the server.) */
enum driver_outcome pgsqlms_check_space(const struct instance *in);
bool pgsqlms_disk_is_full(const struct instance *in);
/* Warn of a standby that does not follow its primary to a new timeline. */
void pgsqlms_check_timeline(const struct instance *in);

#endif
