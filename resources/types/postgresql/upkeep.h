/* What the driver does for a running server in either role: it keeps the configuration current,
 * and has the server's slots, clients and base backups looked after. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_UPKEEP_H
#define HOLDFAST_RESOURCES_POSTGRESQL_UPKEEP_H

#include "resources/types/postgresql/instance.h"

/* Update a running server's configuration and notices: every few seconds, or now if `is_urgent`. */
void upkeep_sync_configuration(struct instance *in, bool is_urgent);
/* End the background work, and drop the warnings and the backup lock, of a server that has stopped.
 */
void upkeep_clear_notices(struct instance *in);

#endif
