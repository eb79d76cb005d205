#include "net/auth/voucher.h"

#include <criterion/criterion.h>

enum { KEYS = VOUCHERS_MAX + 2 };

static struct tls_key *keys[KEYS];
static struct bytes chain;

static void setup(void)
{
    for (int i = 0; i < KEYS; i++)
        cr_assert_eq(tls_key_make("n", "test", &keys[i]), 0);
}

static void teardown(void)
{
    for (int i = 0; i < KEYS; i++)
        tls_key_unref(keys[i]);
    bytes_release(&chain);
}

TestSuite(voucher, .init = setup, .fini = teardown);

static void vouch(unsigned signer, unsigned node, uint64_t index)
{
    struct voucher v = {.key = *tls_key_id(keys[node]), .node = node, .index = index};

    cr_assert_eq(key_endorsement_append(&chain, &v, keys[signer]), 0);
}

static bool knows(const struct key_id *key, void *data)
{
    return key_id_equal(key, tls_key_id(data));
}

/* Return whether a reader that knows the key `known` as of `index` believes in `node`. */
static bool believes(unsigned known, uint64_t index, unsigned node)
{
    struct voucher_reader reader = {.index = index, .knows = knows, .data = keys[known]};
    struct voucher v;

    if (!endorsement_chain_verify(chain.data, chain.len, &reader, tls_key_id(keys[node]), &v))
        return false;
    cr_assert(v.node == node && v.index > index);
    return true;
}

Test(voucher, a_chain_leads_from_a_known_key_only)
{
    cr_assert_not(believes(0, 0, 1));
    vouch(0, 1, 10);
    vouch(1, 2, 20);
    cr_assert(believes(0, 9, 2) && believes(0, 9, 1) && believes(1, 19, 2));
    cr_assert_not(believes(3, 9, 2));
    cr_assert_not(believes(0, 9, 3));
    cr_assert_not(believes(0, 10, 2), "the reader's list knows better than the first voucher");
    vouch(4, 5, 30);
    cr_assert_not(believes(0, 9, 5), "nobody vouches for the signer");
}

Test(voucher, only_keys_that_have_vouched_are_signers)
{
    cr_assert_not(endorsements_have_signer(&chain, tls_key_id(keys[0])));
    vouch(0, 1, 10);
    vouch(1, 2, 20);
    cr_assert(endorsements_have_signer(&chain, tls_key_id(keys[0])));
    cr_assert(endorsements_have_signer(&chain, tls_key_id(keys[1])));
    cr_assert_not(endorsements_have_signer(&chain, tls_key_id(keys[2])));
}

Test(voucher, a_changed_or_cut_chain_leads_nowhere)
{
    size_t len;

    vouch(0, 1, 10);
    len = chain.len;
    for (size_t i = 0; i < len; i++) {
        chain.data[i] ^= 0x10;
        cr_assert_not(believes(0, 0, 1), "byte %zu", i);
        chain.data[i] ^= 0x10;
    }
    for (chain.len = 0; chain.len < len; chain.len++)
        cr_assert_not(believes(0, 0, 1));
    cr_assert(believes(0, 0, 1));
}

Test(voucher, a_long_chain_loses_its_oldest)
{
    for (unsigned i = 1; i <= VOUCHERS_MAX; i++)
        vouch(i - 1, i, i);
    cr_assert(believes(0, 0, VOUCHERS_MAX));
    vouch(VOUCHERS_MAX, VOUCHERS_MAX + 1, 99);
    cr_assert_not(believes(0, 0, VOUCHERS_MAX + 1));
    cr_assert(believes(1, 0, VOUCHERS_MAX + 1));
}
