/* Prints the plan of a definition as text. */
#ifndef HOLDFAST_CLIENTS_CLI_VERBS_SHOW_PLAN_H
#define HOLDFAST_CLIENTS_CLI_VERBS_SHOW_PLAN_H

#include "clients/cli/cli.h"
#include "clients/definition/remote.h"

/* Prints nothing if there is no difference. */
void plan_print(struct cli *cli, const struct planned *p);
/* Print the plan's warnings, and each resource that the steps leave short of the definition, on
 * standard error. */
void plan_print_warnings(struct cli *cli, const struct planned *p);

#endif
