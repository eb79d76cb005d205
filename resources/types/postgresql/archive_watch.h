/* Looks for a timeline in the WAL archive that is later than the primary's, in the background.
 *
 * A trial of a restore writes one if it runs with archiving on. Each later restore would follow it,
 * and lack all commits since. And the next promotion would take its number again, after which the
 * archive refuses the primary's files. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_WATCH_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_WATCH_H

#include "resources/types/postgresql/instance.h"

/* Take the next step on a primary, and get the warning; NULL: none. Needs a restore_command. */
const char *archive_watch_poll(struct instance *in);
void archive_watch_cancel(void);

#endif
