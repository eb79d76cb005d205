/* The interactive mode of `holdfast watch`: connects the terminal, the screen and the workers. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_LIVE_H
#define HOLDFAST_CLIENTS_CLI_WATCH_LIVE_H

#include "clients/cli/cli.h"
#include "clients/cli/watch/terminal.h"

/* Show `overview` and its updates on the open terminal `t`, until the user quits or --timeout
 * expires. Closes `t`. Returns an enum cli_exit. */
int watch_run_live(struct cli *cli, struct terminal *t, const struct value *overview);

#endif
