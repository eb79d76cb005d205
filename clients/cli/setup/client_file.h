/* The file that tells ClusAPI.dll where a cluster is, and which servers to trust. */
#ifndef HOLDFAST_CLIENTS_CLI_SETUP_CLIENT_FILE_H
#define HOLDFAST_CLIENTS_CLI_SETUP_CLIENT_FILE_H

#include "clients/cli/cli.h"

/* Ask each holdfast-web for its address and key, and get all lines of the file but that of the
 * token. Warns of each node that clients cannot use. Fails if they can use none. Returns as
 * cli_call(). */
int client_file_build(struct cli *cli, const char **ret_text);

#endif
