/* `holdfast attribute` and `holdfast node attributes`. */
#ifndef HOLDFAST_CLIENTS_CLI_VERBS_ATTRIBUTE_H
#define HOLDFAST_CLIENTS_CLI_VERBS_ATTRIBUTE_H

#include "clients/cli/call/call.h"

int run_attribute_list(struct cli *cli);
int run_attribute_set(struct cli *cli);
int run_attribute_delete(struct cli *cli);
int run_whatif_attribute(struct cli *cli);
/* Add the parameters of attribute.set, like the params_*() of call.h. */
int params_attribute_set(struct cli *cli, struct call *call);

#endif
