/* A fuzz target for chains of vouchers, and the signatures in them. The corpus has chains that were
 * really signed, so that a reader who knows every key follows them. No input may convince a reader
 * whose only key was made in this process. */
#include "net/auth/voucher.h"

#include <string.h>

#include "tests/fuzz/fuzz.h"

enum { AT_FIRST_KEY = 3 };

static struct tls_key *own;

static bool knows_all(const struct key_id *key, void *data)
{
    (void)key, (void)data;
    return true;
}

static bool knows_own(const struct key_id *key, void *data)
{
    (void)data;
    return key_id_equal(key, tls_key_id(own));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct voucher_reader trusting = {.knows = knows_all}, strict = {.knows = knows_own};
    struct voucher next = {.key = {{7}}, .node = 1, .index = 1}, found;
    struct bytes chain = BYTES_INIT;
    struct key_id key = {{1}}, signer;

    MUST(own != NULL || tls_key_make("A", "fuzz", &own) == 0);
    if (size >= AT_FIRST_KEY + sizeof key)
        memcpy(&key, data + AT_FIRST_KEY, sizeof key);
    if (endorsement_chain_verify(data, size, &trusting, &key, &found))
        MUST(key_id_equal(&found.key, &key));
    MUST(!endorsement_chain_verify(data, size, &strict, &key, &found));
    MUST(!tls_verify("", 0, data, size, &signer) || !knows_own(&signer, NULL));
    bytes_append(&chain, data, size);
    if (key_endorsement_append(&chain, &next, own) == 0)
        endorsement_chain_verify(chain.data, chain.len, &strict, &next.key, &found);
    bytes_release(&chain);
    return 0;
}
