/* The role as which the driver logs in to its own server. Blocks while the disk hangs. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SUPERUSER_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SUPERUSER_H

#include "resources/types/postgresql/instance.h"

/* Get the property Superuser. If that is empty, get a superuser of the database that may log in:
 * the one that is named like User, or else the oldest. The data directory tells that as of its last
 * checkpoint, so no server needs to run. If it shows none, as when a standby has not yet written
 * the result of a VACUUM FULL, the result is `otherwise`. */
const char *superuser_find(struct instance *in, const char *otherwise);

/* Whether `role` is a superuser that may log in, and the database postgres allows connections. */
struct superuser_login {
    const char *role;
    bool has_role, has_database;
};
/* Fill in both flags from the same files. Returns false if those tell nothing. */
bool superuser_check_login(struct instance *in, struct superuser_login *login);

#endif
