/* `holdfast attribute` and `holdfast node attributes`. */
#ifndef HOLDFAST_CLIENTS_CLI_VERBS_ATTRIBUTE_H
#define HOLDFAST_CLIENTS_CLI_VERBS_ATTRIBUTE_H

#include "clients/cli/cli.h"

int run_attribute_list(struct cli *cli);
int run_attribute_set(struct cli *cli);
int run_attribute_delete(struct cli *cli);

#endif
