/* The commands for shared disks. Each returns an enum cli_exit. */
#ifndef HOLDFAST_CLIENTS_CLI_VERBS_DISK_H
#define HOLDFAST_CLIENTS_CLI_VERBS_DISK_H

#include "clients/cli/cli.h"

int run_disk_test(struct cli *cli);
int run_disk_release(struct cli *cli);

#endif
