/* The items NAME=VALUE of the property Secrets on a command line. Nobody can read a secret back, so
 * a typing error must neither lose a secret nor turn it into a NAME, which every reader sees. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_SECRET_ITEMS_H
#define HOLDFAST_CLIENTS_CLI_CALL_SECRET_ITEMS_H

#include "clients/cli/call/call.h"

#define SECRETS_PROPERTY "Secrets"

/* Validate the Secrets=NAME=VALUE items among the *count settings at *all. For `resource set`,
 * merge them with the resource's current (masked) secrets; NAME= without a value removes a secret.
 * `Secrets=` alone and `Secrets:multi=` replace the whole list. The new array is in cli->arena.
 * Returns an enum cli_exit, after reporting any error. After a merge, `call` is
 * conditional as call_expect_unchanged() describes. */
int merge_secret_items(struct cli *cli, struct call *call, struct setting **all, unsigned *count);

#endif
