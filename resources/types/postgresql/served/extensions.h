/* Finds an extension that a database has installed, and whose files or version this node lacks.
 * Blocks for two seconds at most.
 *
 * Only a login to a database shows its extensions. So each copy publishes a digest of the files
 * that it has, and goes through its databases only after its start, after a change, and while the
 * digests differ. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_EXTENSIONS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_EXTENSIONS_H

#include "resources/types/postgresql/instance.h"

/* Look at the next database, and update `extensions` and `lacks_extension` of the report, and the
 * warning. Needs a loaded `in->view`. */
void extensions_check(struct instance *in);
/* Forget the results about a server that has stopped. */
void extensions_reset(struct instance *in);

#endif
