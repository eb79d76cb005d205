/* A fuzz target for the parameters and answers that carry proofs, and for the subjects of
 * certificates. No input may pass as a proof: the corpus has proofs of another connection. */
#include "net/auth/proof.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "net/msgpack.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct value *v)
{
    static const struct tls_peer peer = {.key = {{1}}, .own = {{2}}, .binding = {3}};
    static struct credential c;
    struct proof_claim claim;

    if (c.kind == PROOF_NONE && proof_derive_keys("secret", strlen("secret"), &c.keys) != 0)
        abort();
    c.kind = PROOF_TOKEN;
    if (proof_check_member_answer(&c, &peer, v) == NULL)
        abort();
    if (proof_read_credential(v, &claim) &&
        proof_verify_client(c.keys.guest_digest, &peer, claim.proof, sizeof claim.proof))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = xcalloc(1, size + 1);
    const struct value *v;
    struct arena a = {0};

    if (msgpack_read(data, size, &a, &v) == 0)
        check(v);
    memcpy(text, data, size);
    if (peer_common_name_equals(&(struct tls_peer){.subject = text}, "n1") &&
        strstr(text, "CN=") == NULL)
        abort();
    free(text);
    arena_release(&a);
    return 0;
}
