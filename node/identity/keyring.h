/* This node's own key, and the keys by which it knows the other nodes.
 *
 * The state lists the keys (groupmgr/access.h). But a daemon that starts has no state until it has
 * talked to the others. So the keyring keeps a copy of the list, and whether the cluster is
 * secured, in DATA/keys/ (key_store.h). The copy only moves forward: it takes a list from the
 * state, or from a known node, only if that list is newer.
 *
 * Invariant: once the copy on the disk says "secured", no connection is served as a node's, and
 * none is dialled, unless its key is in the copy or a voucher leads to it (net/auth/voucher.h).
 *
 * Loop thread, unless a function says otherwise. */
#ifndef HOLDFAST_NODE_IDENTITY_KEYRING_H
#define HOLDFAST_NODE_IDENTITY_KEYRING_H

#include <stdbool.h>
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
uint32_t keyring_open(const struct config *config, struct keyring **ret, char **ret_why);
/* Read DATA/keys/ and change nothing, for a process that runs no daemon; blocks. Returns NULL if
 * the cluster is secured and the files are of no use. */
struct keyring *keyring_open_read_only(const struct config *config);
/* From now on write the files in a thread of `loop`. Until this call, each change blocks. */
void keyring_start(struct keyring *k, uv_loop_t *loop);
/* Call this once the loop has stopped: each change blocks again. */
void keyring_stop(struct keyring *k);
/* Write the files again, since some have vanished. */
void keyring_restore(struct keyring *k);
void keyring_free(struct keyring *k); /* Once the loop has run. NULL is fine. */

/* Have `changed` called after each change of the list, of the own key, or of being secured. */
void keyring_watch(struct keyring *k, void (*changed)(void *data), void *data);
/* Take the list of `c` if it is newer than the copy. */
void keyring_update_from_state(struct keyring *k, const struct cluster *c);

struct tls_key *keyring_own(const struct keyring *k); /* Borrowed until the next change. */
bool keyring_is_secured(const struct keyring *k);
/* Return whether the keyring knows of changes of access that `c` has not applied yet. If so, the
 * permissions in `c` may have been taken away since. */
bool keyring_is_ahead(const struct keyring *k, const struct cluster *c);
/* Get the node that has `key`; 0: none. */
uint32_t keyring_node_of(const struct keyring *k, const struct key_id *key);

/* ------------------------------------------------ connections between nodes */

/* Get the key to dial node `id` with; NULL: dial plain. */
struct tls_key *keyring_key_for(const struct keyring *k, uint32_t id);
/* Get the encoded chain of signed vouchers that leads to the own key, for the first call on a
 * connection and for its answer. Borrowed until the next change. */
const struct bytes *keyring_vouchers(const struct keyring *k);
/* Get why the other end of a connection, dialled or accepted, is not accepted as node `id`; NULL:
 * it is. `peer` is NULL for a plain connection. `vouchers` are those that the peer sent, or NULL.
 * The sentence has its remedy, and is borrowed until the next call. An accepted connection is
 * checked again, without vouchers, after each change. */
const char *keyring_check_peer(struct keyring *k, uint32_t id, const struct tls_peer *peer,
                               const struct value *vouchers);
/* Return whether a connection with node `id` is as a new one would be: TLS if that is possible, and
 * with the present keys at both ends. If not, its dialler replaces it while it still works. */
bool keyring_connection_is_current(const struct keyring *k, uint32_t id,
                                   const struct tls_peer *peer);
/* Return whether the cluster is secured and node `id` was evicted, but may still be needed for a
 * majority. Such a node is accepted only for the Raft log and for rollback detection. */
bool keyring_is_departing(const struct keyring *k, uint32_t id);
/* Set whether node `id` is dialled with TLS although the copy lacks a key: that node has said that
 * the cluster is secured. */
void keyring_try_tls(struct keyring *k, uint32_t id, bool on);

/* Write the pairs of a map by which a node identifies itself: its vouchers, and the version of its
 * key list. */
void keyring_write_identity(const struct keyring *k, struct sink *s);
/* Return whether a caller that keyring_check_peer() has refused, and that sent `claim`, has a key
 * that node `id` has replaced since. The caller's data directory is then older than a change of
 * key. */
bool keyring_is_superseded(const struct keyring *k, uint32_t id, const struct tls_peer *peer,
                           const struct value *claim);
/* Write the copy as a text, if `peer` has shown the key of a node; otherwise write nil. */
void keyring_write_list(const struct keyring *k, const struct tls_peer *peer, struct sink *s);
/* Take the text `list` (may be NULL) if it is newer, and `peer` has shown the key of a node. */
void keyring_take_list(struct keyring *k, const struct tls_peer *peer, const struct value *list);
/* As keyring_take_list(), for a list that the leader has sent. From a list of the same age, take
 * which evicted nodes are no longer needed. */
void keyring_on_leader_list(struct keyring *k, const struct tls_peer *peer,
                            const struct value *list);

/* ---------------------------------------------------------- changing the key */

/* Make a new key, or read the files of [tls] again. The old key signs the new one, which is
 * presented as soon as it is durable; node/membership/key_announcer.h then brings it into the
 * state. `done` is called once, later, with 0 or with a code and a sentence. Returns false, and
 * does nothing, while an earlier call is under way. */
typedef void (*keyring_rekeyed)(uint32_t code, const char *why, void *data);
bool keyring_rekey(struct keyring *k, keyring_rekeyed done, void *data);

/* ------------------------------------------------------- becoming a member */

/* Bootstrap a secured cluster from an empty directory; blocks. Returns 0 or a code. */
uint32_t keyring_bootstrap_secured(struct keyring *k);
/* Return whether the cluster is secured, and `id` has no key and may still claim one. */
bool keyring_awaits_founder(const struct keyring *k, uint32_t id);
/* Note that initial member `id` has `key`: it has proved the cluster secret. Returns NULL, or why
 * it is refused: that id has another key, or was evicted. */
const char *keyring_add_founder(struct keyring *k, uint32_t id, const struct key_id *key);
/* Write the welcome for node `id`, which has just joined with `key`: the list, and the vouchers. */
void keyring_write_welcome(const struct keyring *k, uint32_t id, const struct key_id *key,
                           struct sink *s);
/* Take the welcome of the member that has admitted this node; blocks until it is durable. Returns
 * 0, or a code with *ret_why (to free). */
uint32_t keyring_take_welcome(struct keyring *k, const struct value *welcome, char **ret_why);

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
/* Replace the copy by the list of `c`, although that is not newer. */
void keyring_adopt_state(struct keyring *k, const struct cluster *c);
/* Forget the key of the departing node `id`: raft's configuration no longer has it. */
void keyring_drop_departed(struct keyring *k, uint32_t id);

#endif
