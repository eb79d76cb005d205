/* The pg_hba.conf with which the server runs. It has, in this order: Holdfast's own rules, the
 * property Access, and a copy of the node's own file.
 *
 * Invariant: the server has accepted what the file holds. Only a running server can check it. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ACCESS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ACCESS_H

#include "resources/types/postgresql/instance.h"

/* Give a server that has never run a file with Holdfast's own rules. Returns NULL or an error. */
const char *access_prepare_start(struct instance *in);
/* Bring the file of a running server up to date, and set *ret_changed if the server must reload.
 * Returns NULL, or why the file stays as it is. */
const char *access_update(struct instance *in, bool *ret_changed);

#endif
