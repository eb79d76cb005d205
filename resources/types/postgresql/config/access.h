/* The pg_hba.conf with which the server runs. It has, in this order: Holdfast's own rules, the
 * property Access, and a copy of the node's own file. Its pg_ident.conf likewise has the map by
 * which User becomes the superuser, and a copy of the node's own file.
 *
 * Invariant: the server has accepted what the files hold. Only a running server can check them. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ACCESS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ACCESS_H

#include "resources/types/postgresql/instance.h"

/* Choose the superuser, and make the files admit the driver as that. Returns NULL or an error. */
const char *access_prepare_start(struct instance *in);
/* Get the role as which the driver logs in to the running server. */
const char *access_superuser(struct instance *in);
/* Bring the files of a running server up to date, and set *ret_changed if the server must reload.
 * Returns NULL, or why a file stays as it is. */
const char *access_update(struct instance *in, bool *ret_changed);
/* Write both files whole, so that a trial start can judge them. Only for a rehearsal. */
const char *access_write_unchecked(struct instance *in);

#endif
