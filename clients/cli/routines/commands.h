/* Commands that are made of several calls. Each returns an enum cli_exit. */
#ifndef HOLDFAST_CLIENTS_CLI_ROUTINES_COMMANDS_H
#define HOLDFAST_CLIENTS_CLI_ROUTINES_COMMANDS_H

#include "clients/cli/cli.h"

int run_cluster_drill(struct cli *cli);
int run_cluster_stop(struct cli *cli);
int run_cluster_start(struct cli *cli);
int run_cluster_release(struct cli *cli);
int run_cluster_adopt(struct cli *cli);
int run_group_restart(struct cli *cli);
int run_any_restart(struct cli *cli);
int run_version(struct cli *cli);

#endif
