/* Reports a failed API call, and chooses the command's exit status. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_EXIT_STATUS_H
#define HOLDFAST_CLIENTS_CLI_CALL_EXIT_STATUS_H

#include "clients/cli/cli.h"

/* The advice to print if another node refuses the contacted node. */
extern const char refused_node_remedy[];

/* Report why an API call on the object `about` failed. Returns an enum cli_exit. */
int report_failed_call(struct cli *cli, const char *about, const struct call_outcome *o);

#endif
