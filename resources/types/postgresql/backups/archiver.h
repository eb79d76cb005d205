/* Reads and changes the queue of the server's own archiver, which is pg_wal/archive_status. Blocks
 * while the disk hangs. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVER_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVER_H

#include <time.h>

#include "resources/types/postgresql/backups/archive_ledger.h"
#include "resources/types/postgresql/backups/wal_files.h"

/* The archiver's progress on the copy's newest timeline. */
struct archiver_progress {
    uint64_t next; /* All earlier segments are archived; 0: nothing is known. */
    bool has_history;
    uint64_t waiting;
    time_t waiting_since;
    /* The server does not sync a new status file, so a power cut can undo it. The archiver then
     * goes on, and gets such a segment only when a checkpoint is about to remove it. The names are
     * in the instance's arena. */
    struct wal_names skipped;
    uint64_t last; /* The newest segment, which may be incomplete; 0: there is none. */
};

/* The copy must be a primary, or have been one when it stopped. */
struct archiver_progress archiver_read_progress(struct instance *in, const struct ledger *l);
/* Return whether a segment of the copy's newest timeline waits, or is archived. */
bool archiver_has_status(struct instance *in, const struct ledger *l, uint64_t segment);
/* Have the skipped segments wait for the archiver. `p` must be fresh. */
void archiver_offer_skipped_segments(struct instance *in, const struct archiver_progress *p);
/* Mark the waiting files in the list `status` that `l` sees to as archived; all if `l` is NULL. */
void archiver_skip_waiting_files(struct instance *in, struct wal_names status,
                                 const struct ledger *l);
/* Mark the segments that have no status as archived. A primary would offer each old one to the
 * archive, such as the last segment of its base backup. */
void archiver_skip_unmarked_segments(struct instance *in);

#endif
