/* The files of WAL on a copy's disk, for the code that sees to the archive. Blocks while the disk
 * hangs. A function that returns a text returns NULL, or else what is wrong. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_WAL_FILES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_WAL_FILES_H

#include <time.h>

#include "resources/types/postgresql/instance.h"

enum wal_place {
    WAL_DIRECTORY, /* pg_wal. */
    WAL_STATUS,    /* pg_wal/archive_status. */
    WAL_SPOOL,     /* See spool.h. Each name here has the form SYSTEM-LINEAGE-NUMBER/FILE. */
};

/* The names are in the instance's arena, in no order. */
struct wal_names {
    const char **items;
    size_t count;
    const char *fault; /* Why names may be missing. A directory that does not exist is empty. */
};
struct wal_names wal_files_list(struct instance *in, enum wal_place place);
const char *wal_files_path(struct instance *in, enum wal_place place, const char *name);
/* Get when a file was last written; 0: it does not exist. */
time_t wal_files_written_at(struct instance *in, enum wal_place place, const char *name);
/* Return whether a segment is known not to hold the `bytes` of WAL from `position` on: it is
 * missing, short, or has been recycled. A read error does not prove that. */
bool wal_files_is_spoiled(struct instance *in, enum wal_place place, const char *name,
                          uint64_t position, uint64_t bytes);
/* Return whether a file is missing or empty, as an interrupted pg_rewind may leave it. */
bool wal_files_is_blank(struct instance *in, enum wal_place place, const char *name);
void wal_files_remove(struct instance *in, enum wal_place place, const char *name);

/* Tell the server that the file `name` of pg_wal is archived. */
void wal_files_mark_archived(struct instance *in, const char *name);
/* Have the server archive the file `name` of pg_wal, unless that has a status. */
void wal_files_mark_waiting(struct instance *in, const char *name);
/* Give these files of pg_wal hard links in the spool, under the database's system identifier and
 * lineage. The links survive a power cut. A file that has disappeared is skipped. */
const char *wal_files_link_into_spool(struct instance *in, struct wal_names names);
/* Return whether a part of the spool is inside pg_wal, where a rewind or a clone would lose it. */
bool wal_files_spool_is_exposed(struct instance *in);

#endif
