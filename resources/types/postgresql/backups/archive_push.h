/* Runs archive_command for the WAL files that the archive's ledger owes, one at a time, in the
 * background. The work dies with the driver, and the next driver begins it again.
 *
 * Invariant: only exit status 0 archives a file, unless the command is shown to work and to refuse
 * just that file. Many commands refuse a file that the archive has, as it may after a power cut.
 * But a command with two destinations also fails while restore_command finds the file in the first.
 * So the archive must return the same bytes, and the command must fail repeatedly for this file,
 * each time just after it has archived another one on this node.
 *
 * Only a primary can always give the command another file, and its success says nothing about a
 * standby's way to the archive. So a standby names such a file in the ledger, and a primary that
 * lacks it fetches it, and runs the command itself. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_PUSH_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_PUSH_H

#include "resources/types/postgresql/backups/archive_ledger.h"
#include "resources/types/postgresql/instance.h"

/* The last line of output of a failed run whose file restore_command has returned unchanged. */
#define ARCHIVE_RETURNS_THE_SAME "holdfast: the archive returns the same file"

/* Take the next step, and settle in `l` what has been archived. `position` is as for
 * spool_list_owed(). With a `command` of NULL, no further file is begun. Returns how many files
 * this copy has that `l` still owes. */
uint64_t archive_push_owed(struct instance *in, struct ledger *l, const char *command,
                           uint64_t position);
/* Note that the server's own archiver has just archived a file. */
void archive_push_note_success(void);
/* Return whether a refused file cannot be settled until the command archives another one. */
bool archive_push_awaits_success(void);
/* Let the next file begin, because the last one has been noted in another way than by the ledger.
 */
void archive_push_confirm(void);
/* Return whether a command runs, or has archived a file that the ledger may still owe. */
bool archive_push_is_running(void);
/* Return whether files are being archived with success, so that the work is worth waiting for. */
bool archive_push_makes_progress(void);
/* Return whether the command has failed for the last file. */
bool archive_push_has_failed(void);
void archive_push_cancel(void);

/* Replace the placeholders of an archive_command or restore_command: %f with `name`, %p with
 * `path`. */
const char *command_expand(struct instance *in, const char *command, const char *name,
                           const char *path);
/* Escape a text for such a command. */
const char *command_escape(struct instance *in, const char *text);

#endif
