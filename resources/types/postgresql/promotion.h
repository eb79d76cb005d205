/* Promotes and demotes a PostgreSQL instance (see rules.h). Blocks while that makes progress. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_PROMOTION_H
#define HOLDFAST_RESOURCES_POSTGRESQL_PROMOTION_H

#include "resources/types/postgresql/instance.h"

/* Promote or demote the copy, as act() of struct driver_ops. A demote shuts the server down; the
 * reconcile loop starts it as a standby once another copy has been promoted. */
enum driver_outcome promotion_promote(struct instance *in);
enum driver_outcome promotion_demote(struct instance *in, enum shutdown_mode mode);

#endif
