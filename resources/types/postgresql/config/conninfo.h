/* The connection strings with which the copies reach each other. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_CONNINFO_H
#define HOLDFAST_RESOURCES_POSTGRESQL_CONNINFO_H

#include "resources/types/postgresql/instance.h"

/* Quote a value for a connection string. */
const char *conninfo_quote(struct instance *in, const char *value);
/* Get the connection string for REPLICATION_USER at `hosts`, and keep the file pgpass current. The
 * property ReplicationOptions overrides `defaults`, which are further options or "". */
const char *conninfo_for_hosts(struct instance *in, const char *hosts, const char *defaults,
                               uint32_t timeout_ms);
/* Return whether ReplicationOptions forbids connections without TLS. */
bool conninfo_requires_tls(struct instance *in);

#endif
