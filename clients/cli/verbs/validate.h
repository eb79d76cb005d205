/* `holdfast cluster validate`: shows the answer to cluster.validate. */
#ifndef HOLDFAST_CLIENTS_CLI_VERBS_VALIDATE_H
#define HOLDFAST_CLIENTS_CLI_VERBS_VALIDATE_H

#include "clients/cli/cli.h"

int run_cluster_validate(struct cli *cli);

#endif
