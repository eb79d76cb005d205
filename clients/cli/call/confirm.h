/* Asks for confirmation before a command interrupts services or deletes something. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_CONFIRM_H
#define HOLDFAST_CLIENTS_CLI_CALL_CONFIRM_H

#include "clients/cli/cli.h"

/* Ask `question`, unless --yes is given. Returns CLI_DONE if the operator agrees, and otherwise
 * reports that nothing was changed. Without a terminal, and with --json, nobody can agree. The time
 * until the answer does not count for --timeout. */
int cli_confirm(struct cli *cli, const char *question);

#endif
