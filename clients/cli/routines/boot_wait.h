/* Waits for a cluster whose machines have just been powered on. */
#ifndef HOLDFAST_CLIENTS_CLI_ROUTINES_BOOT_WAIT_H
#define HOLDFAST_CLIENTS_CLI_ROUTINES_BOOT_WAIT_H

#include "clients/cli/call/call.h"

/* Wait for quorum, and until each node is alive or has had its time to boot. Returns CLI_DONE even
 * if that does not happen, unless it has reported that --timeout is over. */
int boot_wait(struct cli *cli);

#endif
