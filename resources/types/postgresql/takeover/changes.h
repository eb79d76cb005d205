/* Compares the configuration that the driver would start with to that of the old server. Blocks. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_CHANGES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_CHANGES_H

#include "resources/types/postgresql/takeover/old_server.h"

/* Print the differences that matter, after trial_prepare(). The differences that Holdfast makes by
 * design are left out. `has_peers`: other nodes get copies, too. */
void changes_print(struct instance *in, struct old_server *old, bool has_peers);

#endif
