/* How the initial members of a secured cluster learn each other's keys, before there is a leader.
 *
 * Each initial member dials the initial members whose keys it does not know. Both ends prove the
 * cluster secret (net/auth/proof.h). Then both note the other's key (keyring_add_initial_member()).
 * Initial members with certificates of an authority need none of this: the keyring trusts the CA.
 *
 *   identity.prove {secret}                                           -> {proof}
 *   peer.found     {secret, proof, cluster, founders, id, to}         -> nil
 *
 * An initial member listens before it dials. So of two initial voters, the later one reaches the
 * other at its first try, and one connection serves both.
 *
 * Invariant: a key is noted for an initial member only if its holder has proved the secret on that
 * very connection, and names the same cluster and initial members. Loop thread. */
#ifndef HOLDFAST_NODE_PEERS_BOOTSTRAP_KEYS_H
#define HOLDFAST_NODE_PEERS_BOOTSTRAP_KEYS_H

#include <stdint.h>
#include <uv.h>

#include "net/auth/proof.h"

struct config;
struct bootstrap_keys;
struct keyring;
struct peers;

struct bootstrap_keys_config {
    uv_loop_t *loop;
    const struct config *config; /* Borrowed, like all pointers in this struct. */
    const struct credential *credential;
    struct keyring *keyring;
    struct peers *peers;
    uint32_t self;
    uint64_t founders; /* Hash of the initial members' names; 0: this node is not one. */
    /* Called when an authenticated initial member says that this node's name is taken, or that this
     * node was evicted. */
    void (*expelled)(const char *message, void *data);
    void *data;
};

/* Start exchanging keys with the other initial members, from the first loop iteration on. */
struct bootstrap_keys *bootstrap_keys_open(const struct bootstrap_keys_config *config);
void bootstrap_keys_close(struct bootstrap_keys *f);
void bootstrap_keys_free(struct bootstrap_keys *f); /* Call after the event loop has exited. */

/* Return whether initial member `id` has yet to authenticate, so that no other connection to it can
 * succeed. *ret_refusal is then why it refused or failed the last attempt, or NULL; the text is
 * borrowed until control returns to the loop. */
bool initial_member_key_is_awaited(const struct bootstrap_keys *f, uint32_t id,
                                   const char **ret_refusal);
/* Register the key of a caller that has proved the cluster secret, and claims to be initial member
 * `id`. Returns 0, or a code with *ret_fault, which is borrowed until the next call. */
[[nodiscard]] uint32_t bootstrap_keys_accept(struct bootstrap_keys *f, uint32_t id,
                                             const struct tls_peer *peer, const char **ret_fault);

#endif
