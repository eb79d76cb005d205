/* Checks that a clone fits on this node, before it begins. Blocks while the disk hangs. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SPACE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SPACE_H

#include "resources/types/postgresql/instance.h"

/* Get the query with which psql measures the primary's files, for space_find_shortage(). */
const char *space_query(void);
/* Get why the clone does not fit, with the remedy; NULL if it does, or if `sizes` does not tell.
 * `sizes` is the unaligned output of the query. */
const char *space_find_shortage(struct instance *in, const char *sizes);
/* Return whether files may need far less than their sizes there. Only an attempt can tell then. */
bool disk_may_compress(const char *path);

#endif
