/* Shared by keyring.c (the key list and its files), keyring_verify.c (connections) and
 * keyring_own.c (the node's key). */
#ifndef HOLDFAST_NODE_HOST_IDENTITY_KEYRING_PRIVATE_H
#define HOLDFAST_NODE_HOST_IDENTITY_KEYRING_PRIVATE_H

#include "net/auth/voucher.h"
#include "node/host/identity/key_store.h"
#include "node/host/identity/keyring.h"

/* A key that is not in the local key list, but is endorsed by a chain of signed vouchers. */
struct endorsed {
    struct voucher voucher; /* voucher.node is 0 if this slot is free. */
    struct bytes chain;     /* The endorsements; verified again when the key list changes. */
};

struct keyring {
    const struct config *config;
    uv_loop_t *loop; /* NULL until keyring_start(). */
    struct key_record now;
    struct key_store store; /* Belongs to the writing thread while `writing`. */
    bool dirty;             /* The keys in `now` have yet to be written to disk. */
    uint64_t changes;       /* Calls of keyring_save_and_notify(). */
    bool writing;
    bool has_lost_files; /* Files have vanished since the last write began. */
    bool own_is_durable;
    bool write_failed; /* The last write of the key files failed, and was logged. */
    /* The marker file DATA/secured exists, but the key list on disk says "unsecured". Reject newer
     * unsecured lists, too: they may date from before the cluster was secured. */
    bool only_marker_is_secured;
    struct rekey *rekey; /* A key rotation in progress; or NULL. */
    struct endorsed endorsed[NODES_MAX];
    uint32_t tls_tried[NODES_MAX]; /* Node ids for keyring_force_tls_to_node(); 0: a free slot. */
    void (*changed)(void *data);
    void *data;
    char refusal[600];
};

/* keyring.c */

void keyring_save_and_notify(struct keyring *k);

/* keyring_verify.c: forget the node keys whose signature chains are no longer valid. */
void keyring_recheck_endorsed_keys(struct keyring *k);

/* keyring_own.c */

/* Choose this node's key at startup: the one in [tls], else the data directory's, else a new one.
 * Returns 0, or a code with *ret_why (to free). */
[[nodiscard]] uint32_t keyring_choose_own_key(struct keyring *k, char **ret_why);
/* Log problems with the certificate and key that section [tls] names. Blocks. */
void keyring_warn_of_certificate(const struct keyring *k);
/* During a key rotation, put the new key into the record `r` that is about to be written. Returns
 * false if no new key is ready. */
bool rekey_put_new_key_in_record(const struct keyring *k, struct key_record *r);
/* Finish a key rotation. If `code` is 0, the new key is durable, and is used from now on. */
void rekey_finish(struct keyring *k, uint32_t code, const char *why);

#endif
