/* Encodes and decodes the RPC parameters that prove knowledge of a join secret (proof.h). */
#include <string.h>

#include "base/text.h"
#include "net/auth/proof.h"

static void write_credential_kind(const struct credential *c, struct sink *s)
{
    if (c->kind == PROOF_AUTHORITY)
        sink_kv_bool(s, "authority", true);
    else
        sink_kv_bin(s, c->kind == PROOF_TOKEN ? "invitation" : "secret", c->keys.id,
                    sizeof c->keys.id);
}

void proof_write_challenge(const struct credential *c, struct sink *s)
{
    sink_map(s, 1);
    write_credential_kind(c, s);
}

const char *proof_check_member_answer(const struct credential *c, const struct tls_peer *member,
                                      const struct value *answer)
{
    const uint8_t *proof;
    size_t len;

    if (c->kind == PROOF_AUTHORITY) {
        if (member->subject != NULL)
            return NULL;
        return member->distrust != NULL ? member->distrust
                                        : "the peer's certificate is not from a trusted CA";
    }
    if (value_get_bin(answer, "proof", &proof, &len) &&
        proof_verify_member(&c->keys, member, proof, len))
        return NULL;
    return "the peer cannot prove that it is a member, so no secret was sent: it is an impostor, "
           "or a proxy intercepts TLS connections";
}

void proof_write_response(const struct credential *c, const struct tls_peer *member, struct sink *s)
{
    uint8_t proof[PROOF_CLIENT_BYTES] = {0};

    write_credential_kind(c, s);
    if (c->kind != PROOF_AUTHORITY)
        proof_make_for_client(&c->keys, member, proof);
    sink_kv_bin(s, "proof", proof, sizeof proof);
}

/* Copy the binary parameter `key` to `ret`. Returns 1; 0 if the parameter is missing; -1 if it is
 * not a binary value of exactly `size` bytes. */
static int read_fixed_size(const struct value *params, const char *key, uint8_t *ret, size_t size)
{
    const struct value *v = value_get(params, key);

    if (v == NULL || v->type == VALUE_NIL)
        return 0;
    if (v->type != VALUE_BIN || v->len != size)
        return -1;
    memcpy(ret, v->bin, size);
    return 1;
}

bool proof_read_credential(const struct value *params, struct proof_claim *ret)
{
    struct proof_claim c = {0};
    int token = read_fixed_size(params, "invitation", c.id, sizeof c.id);
    int secret = read_fixed_size(params, "secret", c.id, sizeof c.id);
    int proof = read_fixed_size(params, "proof", c.proof, sizeof c.proof);
    int authority = value_is_true(params, "authority");

    if (token < 0 || secret < 0 || proof < 0 || token + secret + authority > 1)
        return false;
    if (token == 1)
        c.kind = PROOF_TOKEN;
    else if (secret == 1)
        c.kind = PROOF_SECRET;
    else if (authority == 1)
        c.kind = PROOF_AUTHORITY;
    *ret = c;
    return true;
}

/* Find the end of an attribute in an X.509 subject, skipping escaped separators (RFC 4514). */
static const char *find_subject_attribute_end(const char *at)
{
    while (*at != '\0' && *at != ',' && *at != '+')
        at += at[0] == '\\' && at[1] != '\0' ? 2 : 1;
    return at;
}

static bool subject_value_equals_name(const char *at, const char *end, const char *name)
{
    for (; at < end; at++, name++) {
        at += at[0] == '\\' && at + 1 < end;
        if (ascii_lower((unsigned char)*at) != ascii_lower((unsigned char)*name))
            return false;
    }
    return *name == '\0';
}

bool peer_common_name_equals(const struct tls_peer *peer, const char *name)
{
    unsigned names = 0;
    bool equal = false;

    for (const char *at = peer->subject; at != NULL && *at != '\0';) {
        const char *end = find_subject_attribute_end(at);

        if (strncmp(at, "CN=", 3) == 0 && names++ == 0)
            equal = subject_value_equals_name(at + 3, end, name);
        at = end + (*end != '\0');
    }
    return equal && names == 1;
}
