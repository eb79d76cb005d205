/* What this node authenticates with toward nodes that do not know its key: the cluster secret, a
 * certificate of the CA, or a token. All functions block. */
#ifndef HOLDFAST_NODE_HOST_IDENTITY_CREDENTIAL_H
#define HOLDFAST_NODE_HOST_IDENTITY_CREDENTIAL_H

#include <stdint.h>

#include "net/auth/proof.h"
#include "node/host/config/config.h"

/* Load the secret or CA credential that the configuration file names; PROOF_NONE if none. Returns
 * 0, or a code with *ret_why (to free). On an existing member, an unreadable secret is only
 * logged. */
[[nodiscard]] uint32_t credential_load(const struct config *config, struct credential *ret,
                                       char **ret_why);
/* Get the credential for joining the cluster: the token that `holdfast node join` has left in the
 * data directory, or else `of_file`, from the configuration file. */
struct credential credential_choose(const struct config *config, const struct credential *of_file);
void credential_forget_token(const struct config *config);

#endif
