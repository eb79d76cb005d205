/* The report of a failed call, and its exit status. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_EXIT_STATUS_H
#define HOLDFAST_CLIENTS_CLI_CALL_EXIT_STATUS_H

#include "clients/cli/cli.h"

/* Advice for the case that the node we asked is refused by another node. */
extern const char refused_node_remedy[];

/* Report why the call that concerns `about` failed. Returns an enum cli_exit. */
int exit_status_report(struct cli *cli, const char *about, const struct call_outcome *o);

#endif
