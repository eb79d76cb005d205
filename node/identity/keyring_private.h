/* Shared by keyring.c (the copy and its files), keyring_verify.c (connections) and keyring_own.c
 * (the node's key). */
#ifndef HOLDFAST_NODE_IDENTITY_KEYRING_PRIVATE_H
#define HOLDFAST_NODE_IDENTITY_KEYRING_PRIVATE_H

#include "net/auth/voucher.h"
#include "node/identity/key_store.h"
#include "node/identity/keyring.h"

/* A key that is not in the local key list, but is endorsed by a chain of signed vouchers. */
struct endorsed {
    struct voucher voucher; /* voucher.node is 0 if this place is free. */
    struct bytes chain;     /* Checked again whenever the copy changes. */
};

struct keyring {
    const struct config *config;
    uv_loop_t *loop; /* NULL until keyring_start(). */
    struct key_record now;
    struct key_store store; /* Belongs to the writing thread while `writing`. */
    bool dirty;             /* `now` has changed since the last write began, or that failed. */
    uint64_t changes;       /* Calls of keyring_changed(). */
    bool writing;
    bool has_lost_files; /* Files have vanished since the last write began. */
    bool own_is_durable;
    bool write_failed; /* The last write has failed, and the log says so. */
    /* DATA/secured is newer than the list on the disk. So a list of an open cluster may be from
     * before it was secured, although it is newer than the copy. */
    bool only_marker_is_secured;
    struct rekey *rekey; /* A change of key that waits for the disk; or NULL. */
    struct endorsed endorsed[NODES_MAX];
    uint32_t tls_tried[NODES_MAX]; /* See keyring_try_tls(); 0: a free place. */
    void (*changed)(void *data);
    void *data;
    char refusal[600];
};

/* keyring.c */

/* Note that `now` has changed: write it, and notify the watcher. */
void keyring_changed(struct keyring *k);

/* keyring_verify.c: forget the keys that vouchers no longer lead to. */
void keyring_recheck_endorsed(struct keyring *k);

/* keyring_own.c */

/* Give `k` its key at the start: that of [tls], else that of the directory, else a new one. Returns
 * 0, or a code with *ret_why (to free). */
uint32_t keyring_find_own(struct keyring *k, char **ret_why);
/* Log what is wrong with the files of [tls]. Blocks. */
void keyring_warn_of_certificate(const struct keyring *k);
/* Put the new key of the rekey into `r`, which is about to be written. Returns false if there is
 * none yet. */
bool rekey_prepare(const struct keyring *k, struct key_record *r);
/* Finish the rekey. If `code` is 0, its key is durable, and is presented from now on. */
void rekey_finish(struct keyring *k, uint32_t code, const char *why);

#endif
