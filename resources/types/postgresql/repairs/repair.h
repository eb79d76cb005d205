/* Makes a copy able to follow the primary: restarts, rewinds or clones it. A clone first checks its
 * space, so that a server is not stopped for one that cannot succeed. The work runs in the
 * background, so that the driver goes on answering. It dies with the driver, and the next driver
 * starts it again.
 *
 * Invariant: no repair costs the only copy of any WAL that a client or the archive may need.
 * - A rewind undoes only what lies after the fork, where the record proves that no commit was
 *   acknowledged: invariant 6 of rules.h.
 * - A clone keeps the former directory (directory.h).
 * - Before either, the files that the archive lacks go into the spool (spool.h), from which they
 * are still archived. That does not depend on a server that starts or answers. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_REPAIR_H
#define HOLDFAST_RESOURCES_POSTGRESQL_REPAIR_H

#include "resources/types/postgresql/instance.h"

enum repair { REPAIR_RESTART, REPAIR_REWIND, REPAIR_CLONE };

/* Begin a restart, pg_rewind or base backup, unless one failed recently. `why` is logged. A rewind
 * becomes a base backup if one to the same timeline has not helped, or if pg_rewind keeps failing
 * while its source is available. All but a restart need a running primary. */
void repair_begin(struct instance *in, enum repair kind, const char *why);
/* For a copy without usable data: get the data back if a former driver's rewind had changed
 * nothing, or had finished. Updates `in->database`. */
void repair_examine_leftover(struct instance *in);
/* Get for how long the archive may fail to help before a copy is cloned. */
uint64_t repair_archive_patience_ms(const struct instance *in);
/* Advance and report a restart, rewind or clone; false if none runs. Leaves the server stopped. */
bool repair_poll_progress(struct instance *in);
/* Get why the last restart, rewind or clone failed; NULL if it did not. */
const char *repair_last_error(void);
void repair_reset_on_streaming(void);
void repair_cancel(struct instance *in);

#endif
