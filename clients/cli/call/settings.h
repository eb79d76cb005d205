/* cli_add_properties() of call.h in two steps, for a command that makes its call more than once:
 * standard input can be read only once. Both return an enum cli_exit, after reporting a fault. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_SETTINGS_H
#define HOLDFAST_CLIENTS_CLI_CALL_SETTINGS_H

#include "clients/cli/call/call.h"

/* Read the PROP=VALUE words into cli->rest_count settings, in the run's arena. */
int settings_read(struct cli *cli, struct setting **ret);
/* Add what settings_read() has given to `call`. */
int settings_add(struct cli *cli, struct call *call, struct setting *all);

#endif
