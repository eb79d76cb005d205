/* Connects the commands that plan or apply a definition to the cluster. */
#ifndef HOLDFAST_CLIENTS_CLI_VERBS_DEFINE_H
#define HOLDFAST_CLIENTS_CLI_VERBS_DEFINE_H

#include "clients/cli/cli.h"
#include "clients/definition/remote.h"

/* Adapts the CLI's cluster connection to the callbacks of clients/definition/remote.h. */
struct connection {
    struct remote remote;
    struct cli *cli;
    int status; /* The exit status (enum cli_exit) after a failed call. */
};

void remote_connection_init(struct connection *c, struct cli *cli);

#endif
