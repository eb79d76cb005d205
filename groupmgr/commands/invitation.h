/* Invitations: how a user or a node registers its public key with the cluster.
 *
 * An invitation admits one key under one name, within its time. The same key may present it again,
 * since the answer may have been lost. That repeat changes nothing, and succeeds only while the key
 * is still listed under the name: so an old token never undoes a removal or an eviction.
 *
 * The node that the invited client called has checked the proof of the token. The state checks all
 * else. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_INVITATION_H
#define HOLDFAST_GROUPMGR_COMMANDS_INVITATION_H

#include "groupmgr/state/record.h"

/* Remove the unused invitations that would give the user `name` more access than `most`. */
void revoke_invitations_above_access(struct cluster *c, const char *name,
                                     const struct access_entry *most);

/* For a NODE_JOIN whose name and disk are valid: check_node_join_credentials() checks its key,
 * invitation and author, and returns 0 or refuses. register_joining_node_key() then lists the key
 * for node `id`. */
[[nodiscard]] uint32_t check_node_join_credentials(const struct cluster *c,
                                                   const struct command *cmd, struct reply *reply);
void register_joining_node_key(struct cluster *c, const struct command *cmd, uint32_t id);

#endif
