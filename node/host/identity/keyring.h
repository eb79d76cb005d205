/* This node's own key, and the keys by which it knows the other nodes.
 *
 * The state lists the keys (groupmgr/state/access/access.h). But a daemon that starts has no state
 * until it has talked to the others. So the keyring keeps a copy of the list, and whether the
 * cluster is secured, in DATA/keys/ (key_store.h). The copy only moves forward: it takes a list
 * from the state, or from a known node, only if that list is newer.
 *
 * Invariant: once the copy on the disk says "secured", no connection is served as a node's, and
 * none is dialled, unless its key is in the copy or is signed, directly or by a chain, by a key in
 * it (net/auth/voucher.h).
 *
 * Loop thread, unless a function says otherwise. */
#ifndef HOLDFAST_NODE_HOST_IDENTITY_KEYRING_H
#define HOLDFAST_NODE_HOST_IDENTITY_KEYRING_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"
#include "base/value.h"
#include "net/tls/tls.h"

struct cluster;
struct config;
struct keyring;

/* Read DATA/keys/, and make the node's key if there is none; blocks. Call it before the loop
 * exists. Returns 0, or a code with *ret_why (to free). */
[[nodiscard]] uint32_t keyring_open(const struct config *config, struct keyring **ret,
                                    char **ret_why);
/* Read DATA/keys/ without changing it, for offline commands; blocks. Returns NULL if the cluster is
 * secured and the key files are unusable. */
struct keyring *keyring_open_read_only(const struct config *config);
/* From now on write the key files in a thread of `loop`. Before this call, each change blocks. */
void keyring_start(struct keyring *k, uv_loop_t *loop);
/* Go back to blocking writes of the key files. Call this once the event loop has stopped. */
void keyring_stop(struct keyring *k);
void keyring_rewrite_lost_files(struct keyring *k);
void keyring_free(struct keyring *k); /* Call after the event loop has exited. Accepts NULL. */

/* Call `changed` whenever the node key list, this node's key, or the secured flag changes. */
void keyring_set_change_callback(struct keyring *k, void (*changed)(void *data), void *data);
/* Copy the node keys from the cluster state `c`, if they are newer than the local key list. */
void keyring_update_from_state(struct keyring *k, const struct cluster *c);

struct tls_key *keyring_get_own_key(const struct keyring *k); /* Borrowed until the next change. */
bool keyring_is_secured(const struct keyring *k);
/* Return whether the local key list is newer than the cluster state `c`. If so, permissions that
 * `c` shows may have been revoked since. */
bool keyring_is_newer_than_state(const struct keyring *k, const struct cluster *c);
/* Get the node that has `key`; 0: none. */
uint32_t keyring_find_node_by_key(const struct keyring *k, const struct key_id *key);

/* ------------------------------------------------ connections between nodes */

/* Get the TLS key for connecting to node `id`; NULL: connect without TLS. */
struct tls_key *keyring_get_key_for_peer(const struct keyring *k, uint32_t id);
/* Get the encoded chain of signed endorsements of this node's key, which handshakes between nodes
 * carry. Borrowed until the keyring changes. */
const struct bytes *keyring_get_endorsements(const struct keyring *k);
/* Authenticate the other end of a connection as node `id`. Returns NULL, or an error message that
 * is borrowed until the next call. `peer` is NULL without TLS. `vouchers` are the key endorsements
 * that the peer sent, or NULL. Accepted connections are checked again, without endorsements, after
 * each change of the keyring. */
const char *keyring_check_peer(struct keyring *k, uint32_t id, const struct tls_peer *peer,
                               const struct value *vouchers);
/* Return whether a connection with node `id` uses TLS where possible, and both nodes' current keys.
 * If not, the node that opened the connection replaces it while it still works. */
bool keyring_connection_is_current(const struct keyring *k, uint32_t id,
                                   const struct tls_peer *peer);
/* Return whether the cluster is secured and node `id` was evicted, but may still be needed for a
 * majority. Such a node is accepted only for the Raft log and for rollback detection. */
bool keyring_node_is_being_evicted(const struct keyring *k, uint32_t id);
/* Set whether to connect to node `id` with TLS although the local key list lacks a key. Used when
 * that node has reported that the cluster is secured. */
void keyring_force_tls_to_node(struct keyring *k, uint32_t id, bool on);

/* Write this node's key endorsements, and the version of its key list, into an open map for a
 * handshake with another node. */
void keyring_write_identity(const struct keyring *k, struct sink *s);
/* Return whether a caller that keyring_check_peer() has refused, with the handshake `claim`, uses
 * an old key of node `id`. If so, the caller's data directory predates a key rotation. */
bool keyring_peer_uses_replaced_key(const struct keyring *k, uint32_t id,
                                    const struct tls_peer *peer, const struct value *claim);
/* Write the local list of node keys as text if `peer` has a node's key; otherwise write nil. */
void keyring_write_list(const struct keyring *k, const struct tls_peer *peer, struct sink *s);
/* Adopt the node key `list` (may be NULL) if it is newer, and `peer` has a node's key. */
void keyring_adopt_list(struct keyring *k, const struct tls_peer *peer, const struct value *list);
/* Like keyring_adopt_list(), for the leader's key list. Even if its version is the same, drop the
 * keys of evicted nodes that the leader has dropped. */
void keyring_on_leader_list(struct keyring *k, const struct tls_peer *peer,
                            const struct value *list);

/* ---------------------------------------------------------- changing the key */

/* Rotate this node's key: generate one, or reload [tls]. The old key signs the new one, which is
 * presented as soon as it is durable; node/quorum/membership/key_announcer.h then brings it into
 * the state. `done` is called once, later, with 0 or with a code and a sentence. Returns false, and
 * does nothing, while an earlier call is under way. */
typedef void (*keyring_rekeyed)(uint32_t code, const char *why, void *data);
bool keyring_rekey(struct keyring *k, keyring_rekeyed done, void *data);

/* ------------------------------------------------------- becoming a member */

/* Bootstrap a secured cluster from an empty directory; blocks. Returns 0 or a code. */
[[nodiscard]] uint32_t keyring_bootstrap_secured(struct keyring *k);
/* Return whether the cluster is secured, and the initial member `id` has yet to register a key. */
bool keyring_awaits_initial_member(const struct keyring *k, uint32_t id);
/* Register `key` for the initial member `id`, which has proved the cluster secret. Returns NULL, or
 * an error message if that id has another key or was evicted. */
const char *keyring_add_initial_member(struct keyring *k, uint32_t id, const struct key_id *key);
/* Write what the newly joined node `id` needs: all nodes' keys, and endorsements of its `key`. */
void keyring_write_keys_for_new_node(const struct keyring *k, uint32_t id, const struct key_id *key,
                                     struct sink *s);
/* Store the node keys and endorsements from the member that has admitted this node; blocks until
 * they are durable. Returns 0, or a code with *ret_why (to free). */
[[nodiscard]] uint32_t keyring_store_keys_from_join(struct keyring *k, const struct value *welcome,
                                                    char **ret_why);

/* ------------------------------------------------- agreeing with the state */

struct keyring_status {
    const struct config *config;
    const struct key_list *list; /* Borrowed; it follows the keyring's changes. */
    uint64_t changes;            /* How often the keyring has changed. */
    bool own_is_durable;
};
struct keyring_status keyring_status(const struct keyring *k);
/* Write the keys to the disk, if they have changed or the last write has failed. */
void keyring_flush(struct keyring *k);
/* Replace the local key list by that of the cluster state `c`, even if it is not newer. */
void keyring_load_cluster_keys(struct keyring *k, const struct cluster *c);
/* Forget the key of the departing node `id`: raft's configuration no longer has it. */
void keyring_drop_evicted_node(struct keyring *k, uint32_t id);

#endif
