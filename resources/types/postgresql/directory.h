/* The data directory of a copy, and its version's programs. Blocks while the disk hangs.
 *
 * Invariant: no data directory is deleted. A new one is made in DATA.holdfast/new, and renamed when
 * it is whole. The one that it replaces becomes DATA.replaced-TIME. While DATA.holdfast/rewinding
 * exists, the data directory counts as empty, and so is neither started nor promoted. The node's
 * certificates and keys are then in DATA.holdfast, where the primary's cannot overwrite them.
 *
 * A function that returns a text returns NULL, or else what is wrong, with the remedy. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_DIRECTORY_H
#define HOLDFAST_RESOURCES_POSTGRESQL_DIRECTORY_H

#include "resources/types/postgresql/instance.h"

/* Set the paths of `in`. With `creates`, make the directories that are missing around the data. */
const char *directory_init_paths(struct instance *in, bool creates);
/* Find the programs for a major version; 0: the newest. */
const char *directory_find_programs(struct instance *in, uint64_t major);
/* Fill `in->database`, and find the programs for it. */
const char *directory_inspect(struct instance *in);
/* Update what a running server changes in `in->database`. */
void directory_refresh_state(struct instance *in);
/* Check that the database is the one of the record. */
const char *directory_check_identity(struct instance *in);

/* Get the output of pg_controldata, and a value in it; "" if there is none. */
const char *directory_control_data(struct instance *in);
const char *control_value(const char *control, const char *label);
/* Return whether the WAL of a stopped primary is known to end before `position`. */
bool directory_wal_ends_before(struct instance *in, uint64_t position);
/* Return whether the disk of the data or of the WAL has hardly any free space. */
bool directory_is_full(struct instance *in);
/* Return whether the database has been removed since directory_inspect() found it. */
bool directory_is_lost(struct instance *in);

/* Marker files are empty files in DATA.holdfast that outlast a power cut. */
#define MARKER_REWINDING "rewinding"
#define MARKER_STARTING "starting" /* While a start as the primary has not succeeded. */
bool directory_has_marker(struct instance *in, const char *marker);
const char *directory_set_marker(struct instance *in, const char *marker, bool is_set);
const char *directory_make_standby(struct instance *in);
/* Make a standby again of a stopped copy whose promotion was cut short. The server removes
 * standby.signal first, and would then start as a primary on the old timeline. */
const char *directory_undo_half_promotion(struct instance *in);
const char *directory_set_lineage(struct instance *in, uint64_t lineage);

/* Get the command that removes an unfinished new directory; NULL if there is none. */
const char *const *directory_discard_command(struct instance *in);
/* Get the options with which initdb and pg_basebackup make the new directory. */
const char *const *directory_new_options(struct instance *in);
/* Get the options with which pg_basebackup puts each tablespace of `source` into a new directory
 * below its location. So the present data directory stays whole. Blocks for two seconds at most. */
const char *const *directory_map_tablespaces(struct instance *in, const char *source);
/* Put the new directory in place. No server may run. */
const char *directory_install_new(struct instance *in, bool as_standby);
/* Get the directories that were moved aside, for people; NULL if there is none. */
const char *directory_describe_replaced(struct instance *in);

#endif
