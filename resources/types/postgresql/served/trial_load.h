/* Has PostgreSQL itself load a TLS configuration, in a process of its own that serves nobody.
 *
 * A server that fails to reload says so only in its log, which may be anywhere and in any language.
 * The trial runs the same code as the same user, and its verdict goes to the driver. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_TRIAL_LOAD_H
#define HOLDFAST_RESOURCES_POSTGRESQL_TRIAL_LOAD_H

#include "resources/types/postgresql/instance.h"

/* Try `lines` of postgresql.conf, whose paths are absolute. Returns "" if they load, PostgreSQL's
 * error as a private quote if they do not, and NULL if the trial itself has failed, as on a full
 * disk. Blocks for some milliseconds, or for seconds if ssl_passphrase_command hangs. */
const char *trial_load_tls(struct instance *in, const char *lines);

#endif
