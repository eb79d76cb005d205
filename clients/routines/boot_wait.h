/* Waits for a cluster whose machines have just been powered on. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_BOOT_WAIT_H
#define HOLDFAST_CLIENTS_ROUTINES_BOOT_WAIT_H

#include "clients/routines/routine.h"

/* Before planning, wait for quorum, and until each node is alive or has had its time to boot.
 * Returns true even if that does not happen, unless the routine is halted. */
bool boot_wait(struct routine *r);

#endif
