/* Keeps the WAL archive free of holes when the primary changes (archive_ledger.h), and says so
 * while it has any. Blocks for seconds at most.
 *
 * The driver runs archive_command itself for what a former primary has left, in the background.
 * Handing those files to the server's archiver would be simpler. But one of them may be in the
 * archive already, many commands refuse such a file, and the archiver would never get past it.
 * spool.h keeps those files meanwhile. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_H

#include "resources/types/postgresql/backups/archive_ledger.h"
#include "resources/types/postgresql/instance.h"

/* Take one step for a running server in either role. Needs a loaded `in->view`. The copy has
 * flushed its WAL up to `position`. */
void archive_reconcile(struct instance *in, uint64_t position);
/* Take one step for a server that is stopped or does not answer, outside a repair. Needs a loaded
 * `in->view`. */
void archive_reconcile_without_server(struct instance *in);
/* Delay the archiving of the server's own WAL, or let it go on: invariant 7 of rules.h. */
const char *archive_hold(struct instance *in, bool holds);
/* Return whether archive_hold() would work. ALTER SYSTEM overrides it. */
bool archive_can_hold(struct instance *in);
/* Return whether the next primary would archive what this one leaves. */
bool archive_has_successor(struct instance *in);
/* Record how far this former primary has archived. Its server is stopped. */
void archive_hand_over(struct instance *in);
/* Keep a stopped standby from offering files to the archive once it is promoted, if the ledger sees
 * to them, or if they `are_copied` from another server. A duplicate could block its archiver. Since
 * the files then look archived, the copy must be a standby already. */
void archive_forget_waiting_files(struct instance *in, bool are_copied);
/* Return whether a stopped copy may be started as a standby, which would remove the files that wait
 * for its archiver. If not, its warning says why, or it is making room on a full disk. */
bool archive_prepare_standby(struct instance *in);
/* Save the files that the archive lacks from a rewind or clone. Returns NULL, or why that must
 * wait.
 */
const char *archive_prepare_repair(struct instance *in);
/* Return whether this copy is archiving files now, and should be left to finish that. */
bool archive_needs_this_copy(void);
/* Forget a server that has stopped, and update the warning. */
void archive_pause(struct instance *in);
/* Get the WAL positions from which the archive still needs files. Returns how many there are. */
unsigned archive_list_needs(struct instance *in, uint64_t ret[OWED_MAX + 1]);

#endif
