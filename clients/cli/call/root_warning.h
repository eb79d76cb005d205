/* Warns, when a setting is made on a node, that root would trust what another user can change
 * (resources/schema/root_trust.h). `cluster validate` looks at the files of all nodes. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_ROOT_WARNING_H
#define HOLDFAST_CLIENTS_CLI_CALL_ROOT_WARNING_H

#include "clients/cli/cli.h"

/* Call these after the command has created or changed the object `name`. */
void warn_if_root_trusts_user_for_resource(struct cli *cli, const char *name);
void warn_if_root_trusts_user_for_group(struct cli *cli, const char *name);

#endif
