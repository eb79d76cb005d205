/* The file that tells ClusAPI.dll where a cluster is, and which servers to trust. */
#ifndef HOLDFAST_CLIENTS_CLI_SETUP_CLIENT_FILE_H
#define HOLDFAST_CLIENTS_CLI_SETUP_CLIENT_FILE_H

#include "clients/cli/cli.h"

/* Ask each holdfast-web for its address and key, and build the client file except its token line.
 * Warns of each node that clients cannot use, and fails if none is usable. Returns as
 * cli_call(). */
int client_file_build(struct cli *cli, const char **ret_text);

#endif
