/* This node's own key, and the keys by which it knows the other nodes.
 *
 * The state lists the keys (groupmgr/access.h). But a daemon that starts has no state until it has
 * talked to the others. So the keyring keeps a copy of the list, and whether the cluster is
 * secured, in DATA/identity/. The copy only moves forward: it takes a list from the state, or from
 * a known node, only if that list is newer.
 *
 * Invariant: once the copy on the disk says "secured", no connection is served as a node's, and
 * none is dialled, unless its key is in the copy or a voucher leads to it (net/voucher.h).
 *
 * Loop thread, unless a function says otherwise. */
#ifndef HOLDFAST_NODE_KEYRING_H
#define HOLDFAST_NODE_KEYRING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/value.h"
#include "net/tls.h"

struct cluster;
struct config;
struct keyring;

/* Read DATA/identity/, and make the node's key if there is none; blocks. Call it before the loop
 * exists. Returns 0, or a code with *ret_why (to free). */
uint32_t keyring_open(const struct config *config, struct keyring **ret, char **ret_why);
void keyring_free(struct keyring *k); /* Waits for the last write. NULL is fine. */

/* Have `changed` called after each change of the list, of the own key, or of being secured. */
void keyring_watch(struct keyring *k, void (*changed)(void *data), void *data);
/* Take the list of `c` if it is newer than the copy. */
void keyring_follow(struct keyring *k, const struct cluster *c);

struct tls_key *keyring_own(const struct keyring *k); /* Borrowed until the next change. */
bool keyring_is_secured(const struct keyring *k);
/* Return whether the keyring knows of changes of access that `c` has not applied yet. If so, the
 * rights in `c` may have been taken away since. */
bool keyring_is_ahead(const struct keyring *k, const struct cluster *c);
/* Get the node that has `key`; 0: none. */
uint32_t keyring_node_of(const struct keyring *k, const struct key_id *key);

/* ------------------------------------------------ connections between nodes */

/* Get the key to dial node `id` with; NULL: dial plain. */
struct tls_key *keyring_key_for(const struct keyring *k, uint32_t id);
/* Get the encoded vouchers that lead to the own key, for the first call on a connection and for its
 * answer. Borrowed until the next change. */
const struct bytes *keyring_vouchers(const struct keyring *k);
/* Get why the other end of a connection, dialled or accepted, is not taken as node `id`; NULL: it
 * is. `peer` is NULL for a plain connection. `vouchers` are those that the peer sent, or NULL. The
 * sentence has its remedy, and is borrowed until the next call. A connection that was taken is
 * judged again, without vouchers, after each change. */
const char *keyring_refuse(struct keyring *k, uint32_t id, const struct tls_peer *peer,
                           const struct value *vouchers);

/* ------------------------------------------------------- becoming a member */

/* Begin secured, as a founder with an empty folder; blocks. Returns 0 or a code. */
uint32_t keyring_found_secured(struct keyring *k);
/* Note that founder `id` has `key`: it has proved the founders' secret. Returns NULL, or why it is
 * refused: that id has another key, or was evicted. */
const char *keyring_add_founder(struct keyring *k, uint32_t id, const struct key_id *key);
/* Write the welcome for node `id`, which has just joined with `key`: the list, and the vouchers. */
void keyring_write_welcome(const struct keyring *k, uint32_t id, const struct key_id *key,
                           struct sink *s);
/* Take the welcome of the member that has admitted this node; blocks until it is durable. Returns
 * 0, or a code with *ret_why (to free). */
uint32_t keyring_take_welcome(struct keyring *k, const struct value *welcome, char **ret_why);

#endif
