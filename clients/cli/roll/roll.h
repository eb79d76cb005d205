/* `holdfast cluster roll`: runs the operator's command for one drained node after the other.
 *
 *     choose -> drain -> command -> return -> resume -> choose ...
 *
 * Invariant: the command starts only for the node that the record names, and the record names the
 * next node only when the last one has rebooted and the cluster is healthy again.
 *
 * It holds because the record is one registry value, and each step is entered by a compare-and-set
 * of that value before it has any effect. Of two processes only one can enter a step; the other
 * stops. Every step can be repeated, so any process can continue from the record. A reboot is
 * proved by the kernel's boot id: the command may exit, and a package may restart the daemon, long
 * before the machine goes down.
 *
 * Only calls of release e6146c99 are used, since a roll is how that release is upgraded. */
#ifndef HOLDFAST_CLIENTS_CLI_ROLL_ROLL_H
#define HOLDFAST_CLIENTS_CLI_ROLL_ROLL_H

#include "clients/cli/cli.h"

int run_cluster_roll(struct cli *cli);

#endif
