/* Observes the TLS that this node's server offers, and whether that is what its settings and files
 * ask for. Blocks for seconds at most, and only after a change. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_TLS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_TLS_H

#include "resources/types/postgresql/instance.h"
#include "resources/types/postgresql/served/finding.h"
#include "resources/types/postgresql/served/profile.h"

/* Add the traits of SERVED_TLS to `p`. `checks_clients`: a rule demands client certificates. */
struct finding tls_observe(struct instance *in, struct profile *p, bool checks_clients);
/* Forget the results about a server that has stopped. */
void tls_reset(void);

#endif
