/* Signed endorsements (vouchers) prove a node's membership to a peer whose key list predates its
 * join.
 *
 * The member that admits a node signs a voucher: "from command `index` on, `key` is node `node`".
 * A node that changes its key signs one for the new key with the old. Each node keeps the chain of
 * vouchers that leads to its own key, oldest first, and shows it to whoever asks.
 *
 * A reader ignores each voucher that is not newer than its own list, because the list is then more
 * recent. So a voucher does not get an evicted node past a reader that knows of the eviction.
 *
 * Any thread. */
#ifndef HOLDFAST_NET_AUTH_VOUCHER_H
#define HOLDFAST_NET_AUTH_VOUCHER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "net/tls/tls.h"

enum { VOUCHERS_MAX = 16 }; /* A longer chain loses its oldest vouchers. */

struct voucher {
    struct key_id key;
    uint32_t node;
    uint64_t index;
};

/* Append `v`, signed by `signer`, to the encoded `chain`, which may be empty. Returns 0 or a
 * code. */
uint32_t voucher_append(struct bytes *chain, const struct voucher *v, const struct tls_key *signer);

/* Return whether `key` has signed one of the vouchers of `chain`. */
bool voucher_has_signer(const struct bytes *chain, const struct key_id *key);

/* The keys of nodes that a reader knows, as of command `index`. */
struct voucher_reader {
    uint64_t index;
    bool (*knows)(const struct key_id *key, void *data);
    void *data;
};

/* Return whether the untrusted `chain` leads from a key that `reader` knows to `key`. If so, *ret
 * is the voucher for `key`. */
bool voucher_chain_verify(const void *chain, size_t len, const struct voucher_reader *reader,
                          const struct key_id *key, struct voucher *ret);

#endif
