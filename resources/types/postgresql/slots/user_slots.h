/* Warns of the replication slots that are not Holdfast's own: those that are invalid, unused or far
 * behind, and those that would not follow the primary. Blocks for a second. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_USER_SLOTS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_USER_SLOTS_H

#include "resources/types/postgresql/instance.h"

/* Update the warnings of TOPIC_SLOTS. */
void user_slots_check(struct instance *in);

#endif
