/* Keeps the files of a former database out of a recovery. Blocks while a disk hangs.
 *
 * A restore replaces the tablespaces that its backup has. The recovery creates those that are
 * newer, in their former places, and PostgreSQL takes any files there for its own. They are from
 * after the recovery's target, so discarded rows would come back. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_TABLESPACES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_TABLESPACES_H

#include "resources/types/postgresql/instance.h"

/* The label of the base backups with which the driver clones the primary. */
#define CLONE_LABEL "holdfast clone"

/* Remember the directories of the database's tablespaces, beyond a restore. */
void tablespaces_remember(struct instance *in);
/* If the data is a restored backup, also one for a standby, rename each remembered directory that
 * it does not use. Returns NULL or an error. */
const char *tablespaces_set_leftovers_aside(struct instance *in);

#endif
