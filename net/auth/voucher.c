/* A chain is a sequence of signed key endorsements (vouchers). Each is its length (2 bytes, without
 * these two), its statement, and the statement's signature. A statement is a format byte, the key,
 * the node (4 bytes) and the index (8 bytes). Numbers are big-endian. */
#include "net/auth/voucher.h"

#include "base/error.h"

enum {
    FORMAT = 'V', /* Keeps other signed data from passing as a key endorsement. */
    LENGTH_BYTES = 2,
    AT_KEY = 1,
    AT_NODE = AT_KEY + KEY_ID_BYTES,
    AT_INDEX = AT_NODE + 4,
    STATEMENT_BYTES = AT_INDEX + 8,
};

/* One signed key endorsement in a chain, without its length prefix. */
struct link {
    const uint8_t *data;
    size_t len;
};

static void put_big_endian(uint8_t *at, size_t len, uint64_t number)
{
    for (size_t i = len; i-- > 0; number >>= 8)
        at[i] = (uint8_t)number;
}

/* Split a chain into its key endorsements. Returns their number, or -1 if it is malformed. */
static int split_endorsement_chain(const uint8_t *chain, size_t len,
                                   struct link links[VOUCHERS_MAX])
{
    int count = 0;

    for (size_t at = 0; at < len; at += links[count++].len) {
        if (count == VOUCHERS_MAX || len - at < LENGTH_BYTES)
            return -1;
        links[count].len = big_endian(chain + at, LENGTH_BYTES);
        at += LENGTH_BYTES;
        links[count].data = chain + at;
        if (links[count].len <= STATEMENT_BYTES || links[count].len > len - at ||
            chain[at] != FORMAT)
            return -1;
    }
    return count;
}

uint32_t key_endorsement_append(struct bytes *chain, const struct voucher *v,
                                const struct tls_key *signer)
{
    uint8_t statement[STATEMENT_BYTES] = {FORMAT}, length[LENGTH_BYTES];
    [[gnu::cleanup(bytes_release)]] struct bytes signature = BYTES_INIT;
    struct link links[VOUCHERS_MAX];
    int count = split_endorsement_chain(chain->data, chain->len, links);
    uint32_t code;

    if (count < 0)
        return ERROR_INVALID_DATA;
    memcpy(statement + AT_KEY, v->key.bytes, KEY_ID_BYTES);
    put_big_endian(statement + AT_NODE, AT_INDEX - AT_NODE, v->node);
    put_big_endian(statement + AT_INDEX, STATEMENT_BYTES - AT_INDEX, v->index);
    code = tls_sign(signer, statement, sizeof statement, &signature);
    if (code != ERROR_SUCCESS)
        return code;
    if (count == VOUCHERS_MAX)
        bytes_consume(chain, LENGTH_BYTES + links[0].len);
    put_big_endian(length, sizeof length, sizeof statement + signature.len);
    bytes_append(chain, length, sizeof length);
    bytes_append(chain, statement, sizeof statement);
    bytes_append(chain, signature.data, signature.len);
    return ERROR_SUCCESS;
}

static struct voucher decode_endorsement(const struct link *link)
{
    struct voucher v = {
        .node = (uint32_t)big_endian(link->data + AT_NODE, AT_INDEX - AT_NODE),
        .index = big_endian(link->data + AT_INDEX, STATEMENT_BYTES - AT_INDEX),
    };

    memcpy(v.key.bytes, link->data + AT_KEY, KEY_ID_BYTES);
    return v;
}

static bool verify_endorsement_signature(const struct link *link, struct key_id *ret)
{
    return tls_verify(link->data, STATEMENT_BYTES, link->data + STATEMENT_BYTES,
                      link->len - STATEMENT_BYTES, ret);
}

bool endorsements_have_signer(const struct bytes *chain, const struct key_id *key)
{
    struct link links[VOUCHERS_MAX];
    struct key_id signer;

    for (int i = split_endorsement_chain(chain->data, chain->len, links) - 1; i >= 0; i--)
        if (verify_endorsement_signature(&links[i], &signer) && key_id_equal(&signer, key))
            return true;
    return false;
}

/* Walk the chain of key endorsements backwards from `key`, each time to the endorsement of the
 * signer. So only relevant signatures are verified, and the first invalid one ends the search. */
bool endorsement_chain_verify(const void *chain, size_t len, const struct voucher_reader *reader,
                              const struct key_id *key, struct voucher *ret)
{
    struct link links[VOUCHERS_MAX];
    struct key_id sought = *key;
    const struct link *last = NULL;

    if (key_id_is_none(key))
        return false;
    for (int i = split_endorsement_chain(chain, len, links) - 1; i >= 0; i--) {
        struct voucher v = decode_endorsement(&links[i]);

        if (!key_id_equal(&v.key, &sought) || v.index <= reader->index)
            continue;
        if (!verify_endorsement_signature(&links[i], &sought))
            return false;
        if (last == NULL)
            last = &links[i];
        if (reader->knows(&sought, reader->data)) {
            *ret = decode_endorsement(last);
            return true;
        }
    }
    return false;
}
