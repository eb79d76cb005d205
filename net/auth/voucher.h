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

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "net/tls/tls.h"

/* Maximum number of signed key endorsements in a chain; the oldest are dropped. */
enum { VOUCHERS_MAX = 16 };

struct voucher {
    struct key_id key;
    uint32_t node;
    uint64_t index;
};

/* Sign the key endorsement `v` with `signer`, and append it to the encoded `chain`, which may be
 * empty. Returns 0 or an error code. */
[[nodiscard]] uint32_t key_endorsement_append(struct bytes *chain, const struct voucher *v,
                                              const struct tls_key *signer);

bool endorsements_have_signer(const struct bytes *chain, const struct key_id *key);

/* The node keys that a verifying node trusts, as of command `index` of the cluster state. */
struct voucher_reader {
    uint64_t index;
    bool (*knows)(const struct key_id *key, void *data);
    void *data;
};

/* Return whether the untrusted `chain` of endorsements leads from a key that `reader` trusts to
 * `key`. If so, *ret is the endorsement of `key`. */
bool endorsement_chain_verify(const void *chain, size_t len, const struct voucher_reader *reader,
                              const struct key_id *key, struct voucher *ret);

#endif
