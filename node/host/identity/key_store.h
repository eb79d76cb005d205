/* The files of the keyring (node/host/identity/keyring.h).
 *
 *   DATA/keys/key.pem, cert.pem            the node's key
 *   DATA/keys/next-key.pem, next-cert.pem  its successor, while that is copied over the two above
 *   DATA/keys/list                         a checksum, which key is the node's, the vouchers that
 *                                          lead to it, and the keys of all nodes (key_list.h)
 *   DATA/secured                           an empty file, there while the cluster is secured
 *
 * Invariant: the key that `list` names is whole in one of the two pairs of files. A new key is
 * written as next-*.pem, then named in `list`, and only then written over key.pem.
 *
 * Invariant: a directory with DATA/secured never reads as open. That file is outside DATA/keys, so
 * that it outlasts the loss of that directory.
 *
 * All functions block. Any thread, one at a time. */
#ifndef HOLDFAST_NODE_HOST_IDENTITY_KEY_STORE_H
#define HOLDFAST_NODE_HOST_IDENTITY_KEY_STORE_H

#include <stdint.h>

#include "base/bytes.h"
#include "net/tls/tls.h"
#include "node/host/identity/key_list.h"

/* The contents of a node's key files: its key, that key's endorsements, and all nodes' keys. */
struct key_record {
    struct tls_key *own; /* A reference to this node's key; NULL: there is none. */
    struct bytes vouchers;
    struct key_list list;
};

void key_record_copy(struct key_record *to, const struct key_record *from);
void key_record_release(struct key_record *r);

/* The known contents of the files, so that only changes are written. */
struct key_store {
    const char *data_dir; /* The node's data directory; borrowed. */
    struct key_id saved;  /* The key in key.pem; none: that file is missing or of no use. */
    struct key_id named;  /* This node's key according to the file keys/list. */
    unsigned listed;      /* Number of nodes in the file keys/list. */
    bool has_marker;      /* DATA/secured is there. */
};

/* Read a node's key files, and change none. In an open cluster, what is lost or damaged is left out
 * of *ret, since the node can make a new key. In a secured one it gives ERROR_FILE_CORRUPT, with
 * *ret_why (to free). `s->has_marker` may be true although `ret->list` is of an open cluster: the
 * disk was full when the cluster was secured. */
[[nodiscard]] uint32_t key_store_read(struct key_store *s, const char *data_dir,
                                      struct key_record *ret, char **ret_why);
/* Detect and log which key files have vanished, so that key_store_write() recreates them. */
void key_store_detect_lost_files(struct key_store *s);
/* Write `r` durably to the node's key files. Returns 0, or a code with *ret_why (to free); the
 * files then hold either `r` or their former contents. */
[[nodiscard]] uint32_t key_store_write(struct key_store *s, const struct key_record *r,
                                       char **ret_why);

#endif
