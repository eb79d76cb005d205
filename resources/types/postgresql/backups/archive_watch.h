/* Asks the WAL archive, by restore_command, about what the primary's archiver cannot show. The
 * questions run in the background, and are not asked without that setting. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_WATCH_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_WATCH_H

#include "resources/types/postgresql/backups/archive_ledger.h"
#include "resources/types/postgresql/instance.h"

/* Look for timelines that another server has written, and get the warning; NULL: none.
 *
 * A trial of a restore writes one if it runs with archiving on. Each later restore would follow it,
 * and lack all commits since. Its number is recorded, so that the next promotion skips it
 * (timelines.h). If a promotion was sooner, the archive refuses the primary's files, and the
 * warning stays. A skipped number whose history file the archive has lost gets its placeholder. */
const char *archive_watch_timelines(struct instance *in);
/* Check that segments which have piled up have really arrived, and have `l` owe them if the first
 * has not. A tool may drop such a queue and report success, as pgBackRest does beyond its
 * archive-push-queue-max. Segments that have disappeared before they were seen as archived are
 * checked in the same way. `waiting` is the number of files that wait for the archiver now. */
void archive_watch_backlog(struct instance *in, struct ledger *l, uint64_t waiting);
/* Return whether restore_command takes `limit_ms` without an answer. Blocks for that long. */
bool archive_watch_hangs(struct instance *in, uint32_t limit_ms);
void archive_watch_cancel(void);

#endif
