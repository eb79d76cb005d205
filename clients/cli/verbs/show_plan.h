/* Prints the plan of a definition as text. */
#ifndef HOLDFAST_CLIENTS_CLI_VERBS_SHOW_PLAN_H
#define HOLDFAST_CLIENTS_CLI_VERBS_SHOW_PLAN_H

#include "clients/cli/cli.h"
#include "clients/definition/remote.h"

/* Prints nothing if there is no difference. */
void plan_print(struct cli *cli, const struct planned *p);
/* Print on standard error the plan's warnings, and each resource that will still need a manual
 * restart, start or stop. */
void plan_print_warnings(struct cli *cli, const struct planned *p);

#endif
