/* Derives the configuration of the first start with the driver's own code, in a temporary
 * directory, and has PostgreSQL judge it by starting there.
 *
 * Invariant: the trial changes no file of the database, and reaches no client. Its data directory
 * has only copies of PG_VERSION, the control file and postgresql.auto.conf. So the postmaster loads
 * its settings, libraries, TLS files and access rules, and then exits for lack of WAL. It has no
 * TCP port, and its socket is in that directory. Blocks. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_TRIAL_START_H
#define HOLDFAST_RESOURCES_POSTGRESQL_TRIAL_START_H

#include "resources/types/postgresql/instance.h"

/* Make the temporary directory, and point `in->work` and `in->trial_data` into it. Returns false
 * with errno. trial_close() removes it. */
bool trial_open(struct instance *in);
void trial_close(struct instance *in);

/* Get the control file of the data directory as text, for another node; "" if it is unreadable. */
const char *trial_encode_control_file(struct instance *in);
/* Make `in->data` stand for a clone whose postgresql.conf has the text `settings`. */
void trial_pretend_clone(struct instance *in, const char *settings);

/* Write the configuration. Returns NULL, or why the driver would not start the server. */
const char *trial_prepare(struct instance *in);
/* After that, start PostgreSQL with the encoded control file, and print what it refuses. */
void trial_start(struct instance *in, const char *control);
/* Get the value that the prepared configuration gives a setting, in base units; NULL: unknown. */
const char *trial_setting(struct instance *in, const char *name);

#endif
