/* Names of this machine's accounts and groups. The cluster knows only numbers, since a name service
 * may hang; the command may wait for one. It asks only if it calls a node's own socket: on another
 * machine the numbers may mean somebody else. */
#ifndef HOLDFAST_CLIENTS_CLI_OUTPUT_ACCOUNTS_H
#define HOLDFAST_CLIENTS_CLI_OUTPUT_ACCOUNTS_H

#include "clients/cli/cli.h"

/* Turn "uid:carol" into "uid:2003", and likewise "gid:"; take any other `name` as it is. Returns
 * CLI_DONE, or CLI_USAGE after reporting what is wrong. */
int account_resolve_id(struct cli *cli, const char *name, const char **ret);
/* Get "carol" for "uid:2003", and likewise for "gid:"; NULL if there is no such name. */
const char *account_name(const struct cli *cli, struct arena *a, const char *name);
/* Get "uid:2003 (carol)"; or `name` itself, if account_name() has nothing for it. */
const char *account_text(const struct cli *cli, struct arena *a, const char *name);

#endif
