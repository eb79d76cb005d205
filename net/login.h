/* A user's logins, and connecting with the right one. For the `holdfast` command and libclusapi.
 *
 * A login is a folder with the user's key for one cluster (key.pem, cert.pem), and the keys and
 * addresses of that cluster's nodes (nodes). Logins are looked for in $HOLDFAST_LOGINS if that is
 * set; else in $XDG_CONFIG_HOME/holdfast or ~/.config/holdfast, then in /etc/holdfast/clusters.
 *
 * Invariant: an address that a login knows is never called plain, and is sent no call of the user
 * before it has shown the key of a node of that cluster.
 *
 * All functions block. Any thread. */
#ifndef HOLDFAST_NET_LOGIN_H
#define HOLDFAST_NET_LOGIN_H

#include <stdint.h>

#include "base/value.h"
#include "net/address.h"
#include "net/client.h"

/* Connect as client_open() does. On TCP, use TLS with the login of the cluster that answers there,
 * if the user has one. ERROR_ACCESS_DENIED: somebody else answers at an address of a login. */
uint32_t login_connect(const struct address *address, unsigned timeout_ms, struct client **ret,
                       char **ret_why);

/* Keep `key` as a login, in `folder` or (NULL) in the user's usual place. `answer` is that of
 * identity.get, from a node that has proved itself and was reached at `address`. Returns 0, or a
 * code. *ret_text (to free) is the login's folder, or else why it cannot be written. */
uint32_t login_save(const char *folder, const struct tls_key *key, const struct address *address,
                    const struct value *answer, char **ret_text);

#endif
