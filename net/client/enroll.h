/* Connects an enrolling client to a member: a node that joins, or a user who logs in. All functions
 * block. Any thread. */
#ifndef HOLDFAST_NET_CLIENT_ENROLL_H
#define HOLDFAST_NET_CLIENT_ENROLL_H

#include <stdint.h>

#include "net/auth/proof.h"
#include "net/client/client.h"

/* Connect with TLS, showing `key`, and have the other end prove that it is a member
 * (net/auth/proof.h). Returns 0 with a client to close, whose calls begin with
 * proof_write_response(). Otherwise returns a code with *ret_why (to free), which names the
 * address. */
[[nodiscard]] uint32_t enroll_connect(const struct address *address, struct tls_key *key,
                                      const struct credential *credential, struct client **ret,
                                      char **ret_why);

#endif
