/* The directories in which the server has its Unix sockets: those of the user's setting
 * unix_socket_directories, in their order, and then DATA.holdfast for the driver. Only User can
 * enter that one, so it admits nobody whom the user's own sockets keep out. Blocks. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SOCKETS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SOCKETS_H

#include "resources/types/postgresql/instance.h"

/* Get the value of unix_socket_directories for a start, by the server's postgresql.conf. No server
 * may run. A missing directory of the user is created if possible, and otherwise left out. */
const char *sockets_prepare_start(struct instance *in);
/* Warn of the user's directories that the server cannot use. Returns whether a restart would give
 * the running server other directories. */
bool sockets_review(struct instance *in);

/* Get libpq's `host` for the server with the process ID `postmaster`, whoever has started it.
 * `first` is the directory that its postmaster.pid names. Returns NULL if it has no socket. The
 * result serves only this process, and only until the next call. */
const char *sockets_find_host(struct instance *in, pid_t postmaster, uint32_t port,
                              const char *first);

#endif
