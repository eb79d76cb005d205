/* Chooses the nodes that the command contacts, and connects to one of them. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_CONNECT_H
#define HOLDFAST_CLIENTS_CLI_CALL_CONNECT_H

#include <stdint.h>

#include "clients/cli/cli.h"

/* Take the addresses from --connect, --socket or $HOLDFAST_SOCKET. If none of them is given, use
 * the socket of this machine's node; on a machine that is no node, the user's only login. Returns
 * an exit status. */
int connect_choose_addresses(struct cli *cli);
/* Connect to the first node that can be reached, beginning with the one asked last. Skips the nodes
 * whose bits are set in `besides`. If several nodes are known, each gets only a short time in a
 * first round, so that a node that is gone costs little. */
[[nodiscard]] uint32_t connect_to_node(struct cli *cli, unsigned timeout_ms, unsigned besides,
                                       struct arena *a, const char **ret_why);
void cli_disconnect(struct cli *cli);
/* Restart connection attempts at the first of cli->addresses, and list them all in cli->where. */
void cli_reset_address_order(struct cli *cli);
/* Add the addresses of `nodes`, the answer to node.list or NULL, to cli->addresses. */
void cli_learn_addresses(struct cli *cli, const struct value *nodes);

#endif
