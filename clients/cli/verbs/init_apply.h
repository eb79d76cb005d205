/* `holdfast init --apply`: runs the steps of a proposal as its reader would paste them. Only those
 * of this node are run, since the cluster runs no shell commands on another for a client. */
#ifndef HOLDFAST_CLIENTS_CLI_VERBS_INIT_APPLY_H
#define HOLDFAST_CLIENTS_CLI_VERBS_INIT_APPLY_H

#include "clients/cli/cli.h"

/* Check that the command runs as root on the node that it asks. Returns an enum cli_exit. */
int init_apply_check_place(struct cli *cli);
/* Ask for confirmation, save the definition in the proposal's file, and run the steps before the
 * drill, up to the first that fails. The caller has shown them. Returns an enum cli_exit. */
int init_apply_steps(struct cli *cli, const struct value *proposal);

#endif
