/* Creates a node invitation on behalf of another command. */
#ifndef HOLDFAST_CLIENTS_CLI_VERBS_INVITE_H
#define HOLDFAST_CLIENTS_CLI_VERBS_INVITE_H

struct cli;

/* Invite the node `name`. The token is in the arena. Returns as cli_call(). */
int cli_invite_node(struct cli *cli, const char *name, const char **ret_token);

#endif
