/* The options --read, --operate, --groups and --full, and the access levels that they stand for. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_ACCESS_OPTION_H
#define HOLDFAST_CLIENTS_CLI_CALL_ACCESS_OPTION_H

#include "clients/cli/cli.h"

/* Get the level that the command line names, or else `preset`. Returns an enum cli_exit. */
int access_option_read(struct cli *cli, const char *preset, const char **ret);
/* Get what the access level `name` allows, to follow "may": "do everything". */
const char *access_allowance_text(const char *name);
/* Get "operate web, db" if `groups` is the list of a limited operator, or else `access`. */
const char *access_text_with_groups(struct arena *a, const char *access,
                                    const struct value *groups);

#endif
