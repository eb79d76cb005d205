/* Observes whom this node's server admits. The server itself parses pg_hba.conf and pg_ident.conf
 * for that, with all files that they include. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_LOGINS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_LOGINS_H

#include "resources/types/postgresql/instance.h"
#include "resources/types/postgresql/served/finding.h"
#include "resources/types/postgresql/served/profile.h"

/* Add the traits of SERVED_ACCESS to `p`. Sets *ret_checks_clients to whether a rule demands client
 * certificates. */
struct finding logins_observe(struct instance *in, struct profile *p, bool *ret_checks_clients);
/* Forget the results about a server that has stopped. */
void logins_reset(void);

#endif
