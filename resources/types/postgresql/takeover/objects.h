/* Reviews the roles, databases, subscriptions and slots of a database that is to be taken over. It
 * asks the old server if it has a session there, and otherwise reads the files. Blocks. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_OBJECTS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_OBJECTS_H

#include "resources/types/postgresql/takeover/old_server.h"

/* `slots_of_copies` has the slots through which the nodes' standbys stream, between spaces. */
void objects_print(struct instance *in, struct old_server *old, const char *slots_of_copies);

#endif
