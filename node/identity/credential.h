/* The credential of this node, for nodes that do not know its key: the cluster secret, a
 * certificate of the CA, or a token. All functions block. */
#ifndef HOLDFAST_NODE_IDENTITY_CREDENTIAL_H
#define HOLDFAST_NODE_IDENTITY_CREDENTIAL_H

#include <stdint.h>

#include "net/auth/proof.h"
#include "node/config/config.h"

/* Get what the configuration file names; PROOF_NONE if it names nothing. Returns 0, or a code with
 * *ret_why (to free). A member needs no secret to start: if it cannot be read, that is only
 * logged. */
uint32_t credential_of_file(const struct config *config, struct credential *ret, char **ret_why);
/* Get what this node joins with: the token that `holdfast node join` has left in the data
 * directory, or else `of_file`. */
struct credential credential_to_join(const struct config *config, const struct credential *of_file);
/* Remove the token from the data directory, if it is there. */
void credential_forget_token(const struct config *config);

#endif
