/* The data directory of a copy, and its version's programs. Blocks while the disk hangs.
 *
 * Invariant: no data directory is deleted. A new one is made in DATA.holdfast/new, and renamed when
 * it is whole. The one that it replaces becomes DATA.replaced-TIME. While DATA.holdfast/rewinding
 * exists, the data directory counts as empty, and so is neither started nor promoted, unless a
 * backup has been restored into it since. The node's own files are kept aside meanwhile
 * (kept_files.h).
 *
 * A function that returns a text returns NULL, or else what is wrong, with the remedy. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_DIRECTORY_H
#define HOLDFAST_RESOURCES_POSTGRESQL_DIRECTORY_H

#include "resources/types/postgresql/instance.h"

/* Set the paths of `in`. With `creates`, make the directories that are missing around the data. */
const char *directory_init_paths(struct instance *in, bool creates);
/* Find the PostgreSQL binaries for a major version; 0: the newest installed. */
const char *directory_find_programs(struct instance *in, uint64_t major);
/* Read the data directory into `in->database`, and find the matching PostgreSQL binaries. */
const char *directory_inspect_database(struct instance *in);
/* Update the fields of `in->database` that a running server changes: its timelines and flags. */
void directory_refresh_state(struct instance *in);
/* Check that the database's system identifier matches the cluster's replication record. */
const char *directory_check_identity(struct instance *in);

/* Get the output of pg_controldata, or one value from that output; "" if there is none. */
const char *directory_run_pg_controldata(struct instance *in);
const char *controldata_field(const char *control, const char *label);
/* Get the position from which a stopped server would replay its WAL; 0 if that is unknown. */
uint64_t directory_find_recovery_start(struct instance *in);
/* Return whether the WAL of a stopped primary is known to end before `position`. */
bool directory_wal_ends_before(struct instance *in, uint64_t position);
/* Read the WAL of a standby whose server receives none, and get the end of its last whole record.
 * Returns 0 if that is unknown, or if the WAL does not suffice to make the data consistent. In
 * the latter case *ret_needed gets the position up to which WAL is needed, if known; otherwise 0.
 */
uint64_t directory_find_wal_end(struct instance *in, uint64_t *ret_needed);
/* Get the text of the history file of `timeline`; "" if there is none. */
const char *directory_read_history(struct instance *in, uint64_t timeline);
/* Return whether a backup was restored since the last directory_inspect_database(). */
bool directory_was_restored(struct instance *in);
/* Get the space that the database's user has left on the disk of `path`; UINT64_MAX: unknown. */
uint64_t disk_free_bytes(const char *path);
bool directory_is_full(struct instance *in);
bool directory_database_is_gone(struct instance *in);

/* Get the path of `name` in DATA.holdfast. */
const char *work_path(struct instance *in, const char *name);
/* Marker files are files in DATA.holdfast that outlast a power cut. */
#define MARKER_REWINDING "rewinding"
#define MARKER_STARTING "starting" /* Exists until a start as the primary has succeeded. */
bool directory_has_marker(struct instance *in, const char *marker);
const char *directory_set_marker(struct instance *in, const char *marker, bool is_set);
const char *directory_make_standby(struct instance *in);
/* Turn a stopped copy whose promotion was interrupted back into a standby. The server removes
 * standby.signal first, and would then start as a primary on the old timeline. */
const char *directory_undo_partial_promotion(struct instance *in);
const char *directory_set_lineage(struct instance *in, uint64_t lineage);

/* Get the command that removes an unfinished new data directory; NULL if there is none. */
const char *const *directory_discard_command(struct instance *in);
/* Get the directory below which the next clone keeps its WAL; "": with the data. */
const char *directory_choose_wal_parent(struct instance *in);
/* Get the options with which initdb and pg_basebackup make the new directory. */
const char *const *directory_new_data_arguments(struct instance *in);
/* Get the options with which pg_basebackup puts each tablespace of `source` into a new directory
 * below its location. So the present data directory stays whole. Blocks for two seconds at most. */
const char *const *directory_map_tablespaces(struct instance *in, const char *source);
/* Get the name under which the directory `path` is kept if it is replaced now. */
const char *directory_replaced_name(struct instance *in, const char *path);
/* Move the new data directory into place. The PostgreSQL server must be stopped. */
const char *directory_install_new_data(struct instance *in, bool as_standby);
/* Describe the old data directories that were moved aside, for a message; NULL if none. */
const char *directory_describe_old_data_dirs(struct instance *in);

#endif
