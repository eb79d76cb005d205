/* How a daemon with `join` and an empty directory asks to be a member: see own_id.h. */
#ifndef HOLDFAST_NODE_IDENTITY_JOIN_CLIENT_H
#define HOLDFAST_NODE_IDENTITY_JOIN_CLIENT_H

#include "node/identity/own_id.h"

/* Ask the members of `config` in turn. Blocks until one has admitted this node, and the keyring has
 * its welcome, for ever if need be; each new refusal is logged. */
void own_join(const struct config *config, const char *disk, const struct own_keys *keys,
              struct joined *ret);

#endif
