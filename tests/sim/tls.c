/* Pretended TLS: net/tls/tls.h without cryptography. A key is its id, a connection carries the ids
 * of both ends, and a signature names its signer. Nobody in the simulation forges anything. */
#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/auth/proof.h"
#include "net/tls/check_own_certificate.h"
#include "node/host/small_file.h"
#include "tests/sim/redirect.h"
#include "tests/sim/socket.h"

/* In the heap of its process. */
struct tls_key {
    struct key_id id;
    unsigned holders;
};

struct signature {
    struct key_id signer;
    uint64_t digest;
};

/* ----------------------------------------------------------------------- keys */

static struct tls_key *key_new(const struct key_id *id)
{
    struct tls_key *k = xcalloc(1, sizeof *k);

    *k = (struct tls_key){*id, 1};
    return k;
}

/* The id tells the machine and counts its keys. Chance is left alone, so that a seed keeps its
 * history. */
uint32_t tls_key_make(const char *name, const char *cluster, struct tls_key **ret)
{
    struct machine *m = sim.current->machine;

    (void)name;
    (void)cluster;
    m->keys++;
    *ret = key_new(&(struct key_id){{(uint8_t)m->id, (uint8_t)(m->keys >> 8), (uint8_t)m->keys}});
    return 0;
}

uint32_t tls_key_load(const struct tls_files *files, struct tls_key **ret, char **ret_why)
{
    char *text = small_file_read("", strrchr(files->key, '/') + 1);
    struct key_id id;
    bool found = text != NULL && key_id_parse(text, &id);

    if (found)
        *ret = key_new(&id);
    else
        *ret_why = xasprintf("there is no %s", files->key);
    free(text);
    return found ? 0 : ERROR_FILE_NOT_FOUND;
}

uint32_t tls_key_save(const struct tls_key *k, const struct tls_files *files, char **ret_why)
{
    (void)ret_why;
    return small_file_write("", strrchr(files->key, '/') + 1, key_id_text(&k->id).text);
}

struct tls_key *tls_key_ref(struct tls_key *k)
{
    k->holders++;
    return k;
}

void tls_key_unref(struct tls_key *k)
{
    if (k != NULL && --k->holders == 0)
        free(k);
}

const struct key_id *tls_key_id(const struct tls_key *k)
{
    return &k->id;
}

uint32_t tls_sign(const struct tls_key *k, const void *data, size_t len, struct bytes *signature)
{
    struct signature s = {k->id, digest_bytes(data, len)};

    bytes_append(signature, &s, sizeof s);
    return 0;
}

bool tls_verify(const void *data, size_t len, const void *signature, size_t signature_len,
                struct key_id *ret_signer)
{
    struct signature s;

    if (signature_len != sizeof s)
        return false;
    memcpy(&s, signature, sizeof s);
    *ret_signer = s.signer;
    return s.digest == digest_bytes(data, len);
}

uint32_t proof_load_bootstrap_secret(const char *path, struct proof_keys *ret, char **ret_why)
{
    *ret_why = NULL;
    return proof_derive_keys(path, strlen(path), ret);
}

/* ---------------------------------------------------------------- connections */

void rpc_server_set_key(struct rpc_server *s, struct tls_key *key)
{
    s->key = key->id;
}

const struct tls_peer *rpc_conn_tls(const struct rpc_conn *c)
{
    return key_id_is_none(&c->tls.own) ? NULL : &c->tls;
}

void tls_shake_hands(struct rpc_conn *dialled, const struct key_id *key, struct rpc_conn *accepted)
{
    static uint64_t count;

    count++;
    dialled->tls = (struct tls_peer){.own = *key, .key = accepted->server->key};
    accepted->tls = (struct tls_peer){.own = accepted->server->key, .key = *key};
    memcpy(dialled->tls.binding, &count, sizeof count);
    memcpy(accepted->tls.binding, &count, sizeof count);
}

/* Simulated keys have no authority. */
char *tls_check_own_certificate(const struct tls_key *k)
{
    (void)k;
    return NULL;
}

char *tls_key_permission_warning(const char *path)
{
    (void)path;
    return NULL;
}

bool tls_peer_certificate_is_invalid(const struct tls_peer *peer)
{
    (void)peer;
    return false;
}

uint64_t tls_own_expiry_ms(const struct tls_key *k)
{
    (void)k;
    return 0;
}
