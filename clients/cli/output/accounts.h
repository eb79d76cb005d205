/* Names of this machine's accounts and groups. The cluster knows only numeric ids, since a name
 * service may hang; the command can afford to wait. It resolves names only when it calls a node's
 * own Unix socket: on another machine the same id may be another user. */
#ifndef HOLDFAST_CLIENTS_CLI_OUTPUT_ACCOUNTS_H
#define HOLDFAST_CLIENTS_CLI_OUTPUT_ACCOUNTS_H

#include "clients/cli/cli.h"

/* Turn "uid:carol" into "uid:2003", and likewise "gid:"; take any other `name` as it is. Returns
 * CLI_DONE, or CLI_USAGE after reporting what is wrong. */
int account_resolve_id(struct cli *cli, const char *name, const char **ret);
/* Get "carol" for "uid:2003", and likewise for "gid:"; NULL if there is no such name. */
const char *account_name(const struct cli *cli, struct arena *a, const char *name);
/* Format "uid:2003" as "uid:2003 (carol)"; returns `name` itself if no such account is known. */
const char *account_text(const struct cli *cli, struct arena *a, const char *name);
/* Return whether the account or group `name`, such as "uid:2003", is in or is the Unix group
 * `group_name`. */
bool account_is_in_group(const struct cli *cli, const char *name, const char *group_name);

#endif
