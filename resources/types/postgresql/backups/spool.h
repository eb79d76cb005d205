/* Keeps the WAL files of former primaries until the archive has them. Blocks while the disk hangs.
 *
 * PostgreSQL keeps a file that waits for the archive only while it is the primary. A standby
 * removes it at a restartpoint, unless a slot holds it, and slots are bounded. pg_rewind removes
 * it, too. So the driver gives each such file a hard link in the *spool*, which is outside the data
 * directory. The link takes no space, and the file stays where the server and pg_rewind expect it.
 *
 * Invariant: a complete WAL file that the archive lacks stays on the disk of the copy that has
 * written it, until it is archived or the operator gives it up. That holds because:
 * - The primary's server keeps the file.
 * - The directory of a former primary is neither started as a standby, nor rewound, nor replaced
 *   before spool_keep_waiting() has succeeded.
 * - While the spool has files, the server removes old segments instead of recycling them, which
 *   would overwrite a linked file.
 * - A file leaves the spool only when the ledger no longer lacks it.
 * The writer may be lost, so each other copy links the files of former primaries that it has, too.
 * That also covers the one exception: pg_rewind empties each file that its source has, and then
 * copies it again. After an interruption, only the source's link is whole.
 *
 * A function that returns a text returns NULL, or else what is wrong. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SPOOL_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SPOOL_H

#include "resources/types/postgresql/backups/archive_ledger.h"
#include "resources/types/postgresql/backups/wal_files.h"

/* A complete WAL file on this copy's disk. */
struct wal_file {
    struct wal_range range;
    enum wal_place place;
    const char *name; /* As wal_files.h knows it. */
    bool is_fetched;  /* The disk lacks the file, so restore_command must fetch it. */
};
/* The files are in the instance's arena, in the order of the WAL. */
struct wal_files {
    struct wal_file *items;
    size_t count;
};

/* Link the files that wait for the archiver of this former primary. Its server is stopped. */
const char *spool_keep_waiting(struct instance *in, const struct ledger *l);
/* Link the files of former primaries that end by `position`, and that the archive lacks. */
const char *spool_keep_lacking(struct instance *in, const struct ledger *l, uint64_t position);
/* Remove the files that are archived or given up, and return how many stay. `l` must be a ledger
 * that the cluster has stored. */
uint64_t spool_release(struct instance *in, const struct ledger *l);

/* List the files that `l` owes and this copy could archive, each once. A file of pg_wal must wait
 * for the archiver or end by `position`; any other may be incomplete. A primary can also fetch the
 * ledger's returned file. */
struct wal_files spool_list_owed(struct instance *in, const struct ledger *l, uint64_t position);
/* Return whether a file no longer holds the WAL that its name says. */
bool spool_file_is_spoiled(struct instance *in, const struct ledger *l, struct wal_file file);

#endif
