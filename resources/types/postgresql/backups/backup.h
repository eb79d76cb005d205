/* Locks a copy while a base backup reads from it. Blocks for seconds at most.
 *
 * PostgreSQL shows a streamed backup, but has no view of one that pg_backup_start() has begun. That
 * backup lasts until its session calls pg_backup_stop() or closes. Two traces reveal it:
 * - pg_stat_activity has the call until the session's next statement. The session is remembered.
 * - A primary marks each WAL page that it prepares during a backup. That is proof, but it names no
 *   session, and the server prepares pages up to wal_buffers ahead of those that it has written. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_BACKUP_H
#define HOLDFAST_RESOURCES_POSTGRESQL_BACKUP_H

#include "resources/types/postgresql/instance.h"

/* Look for backups, report the lock, and return its reason; NULL: there is none. Looks at most
 * twice a second, unless `is_stopping`: then it also looks for a backup that has left no trace yet.
 * While the server does not answer, the lock stays as it is. */
const char *backup_update_lock(struct instance *in, bool is_stopping);

#endif
