/* The items NAME=VALUE of the property Secrets on a command line. Nobody can read a secret back, so
 * a typing error must neither lose a secret nor turn it into a NAME, which every reader sees. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_SECRET_ITEMS_H
#define HOLDFAST_CLIENTS_CLI_CALL_SECRET_ITEMS_H

#include "clients/cli/call/call.h"

#define SECRETS_PROPERTY "Secrets"

/* Check the items of Secrets among the *count settings at *all. For `resource set`, take out each
 * NAME= without a value, and add the items that the resource has and that are not named, as the
 * cluster shows them. `Secrets=` alone and `Secrets:multi=` stand for the whole list. The new array
 * is in the run's arena. Returns an enum cli_exit, after reporting a fault.
 *
 * If items were read and the user has given no --expect, `call` expects the resource as it was
 * read. Its `tolerates` is then set: the caller repeats the call after a refusal that it tolerates.
 */
int merge_secret_items(struct cli *cli, struct call *call, struct setting **all, unsigned *count);

#endif
