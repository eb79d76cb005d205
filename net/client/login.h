/* A user's logins, and connecting with the right one. For the `holdfast` command and libclusapi.
 *
 * A login is a directory with the user's key for one cluster (key.pem, cert.pem), and the keys and
 * addresses of that cluster's nodes (nodes). With a certificate from a CA it also has the CA's
 * certificate (authority.pem). Logins are looked for in $HOLDFAST_LOGINS if that is set; else in
 * $XDG_CONFIG_HOME/holdfast or ~/.config/holdfast, then in /etc/holdfast/clusters.
 *
 * Invariant: an address that a login knows is never called without TLS, and is sent no call of the
 * user before it has shown the key of a node of a cluster that the user is logged in to.
 *
 * All functions block. Any thread. */
#ifndef HOLDFAST_NET_CLIENT_LOGIN_H
#define HOLDFAST_NET_CLIENT_LOGIN_H

#include <stdint.h>

#include "base/value.h"
#include "net/address.h"
#include "net/client/client.h"

struct key_id;

#define LOGIN_PREFIX "login:" /* `login:NAME` stands for the addresses of that login's nodes. */

/* The login that a series of connections to one cluster uses. */
struct login_choice {
    char folder[1024]; /* "": none is chosen yet. */
};

/* Connect to `address`. On TCP, use TLS if the user has a saved login for the cluster there, and
 * store that login in `choice`. Returns ERROR_ACCESS_DENIED if a login lists the address but an
 * untrusted server answers. Once `choice` is set, every address must belong to that login's
 * cluster, so trying another node never falls back to plain TCP or reaches another cluster. */
[[nodiscard]] uint32_t login_connect_to_address(struct login_choice *choice,
                                                const struct address *address, unsigned timeout_ms,
                                                struct client **ret, char **ret_why);

/* Get NAME if `where` is `login:NAME`, and not a host of that name with its port; else NULL. */
const char *login_parse_name(const char *where);
/* Choose the login `name`, which is a directory's name or path, and get the addresses of its nodes.
 * NULL chooses the user's only login. Returns 0, or a code with *ret_why (to free):
 * ERROR_FILE_NOT_FOUND if there is no such login, ERROR_INVALID_PARAMETER if there are several,
 * ERROR_ACCESS_DENIED if the user has none but may not read the machine's. */
[[nodiscard]] uint32_t login_choose(const char *name, struct login_choice *ret_choice,
                                    struct address_list *ret_addresses, char **ret_why);
/* Return whether a client that names no cluster should use the user's saved login. It should if
 * this machine is not a node: it has neither the default `socket` nor a node's configuration. */
bool client_should_default_to_login(const char *socket);

/* Save `key` as a login in `dir_path`. With NULL, use the user's login directory, and replace only
 * a login of the same user to the same cluster. `answer` is the identity.get reply of an
 * authenticated node, which has the TLS key `shown` and was reached at `address`. Returns 0 or an
 * error code. *ret_text (to free) is the login's directory, or the error message. */
[[nodiscard]] uint32_t login_save(const char *dir_path, const struct tls_key *key,
                                  const struct address *address, const struct key_id *shown,
                                  const struct value *answer, char **ret_text);

#endif
