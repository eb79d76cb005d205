/* Loads, creates and rotates this node's TLS key.
 *
 * Invariant: a key is presented only with a chain of signatures from the key in the cluster state,
 * and is announced only when it is durable. So the others accept the node after a crash at any step
 * of a change. */
#include <stdlib.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "net/tls/check_own_certificate.h"
#include "node/host/config/config.h"
#include "node/host/identity/keyring_private.h"
#include "node/host/identity/own_id.h"

struct rekey {
    uv_work_t work; /* Must be first: the work request is cast to this struct. */
    struct keyring *keyring;
    struct tls_key *key;
    struct bytes vouchers;
    bool ready; /* The new key and its endorsements are ready to be written to disk. */
    uint32_t code;
    char *why;
    keyring_rekeyed done;
    void *data;
};

struct tls_key *keyring_get_own_key(const struct keyring *k)
{
    return k->now.own;
}

const struct bytes *keyring_get_endorsements(const struct keyring *k)
{
    return &k->now.vouchers;
}

static uint32_t load_or_make_key(const struct config *c, struct tls_key **ret, char **ret_why)
{
    struct tls_files files = {c->tls.key, c->tls.certificate, c->tls.authority};

    if (c->tls.key != NULL)
        return tls_key_load(&files, ret, ret_why);
    uint32_t code = tls_key_make(c->node, c->cluster, ret);
    if (code != 0)
        *ret_why = xasprintf("cannot generate a key: %s", error_text(code));
    return code;
}

static void warn_of_key_permissions(const struct config *c)
{
    char *exposure = c->tls.key != NULL ? tls_key_permission_warning(c->tls.key) : NULL;

    if (exposure != NULL)
        log_warn("keys", "%s", exposure);
    free(exposure);
}

/* A bad certificate is only logged: the clock may be wrong for a while, and a running daemon can be
 * asked why it has no peers. */
void keyring_warn_of_certificate(const struct keyring *k)
{
    char *fault = tls_check_own_certificate(k->now.own);

    if (fault != NULL)
        log_error("keys",
                  "the nodes of a secured cluster will refuse this node, because of %s: %s. Fix "
                  "the files in [tls], test them with `holdfastd --check`, and restart holdfastd",
                  k->config->tls.certificate, fault);
    free(fault);
    warn_of_key_permissions(k->config);
}

/* Sign the node's `next` key with its current key. The signature gets the highest log index, so
 * that it stays valid for as long as the verifying node lists the current key. */
static uint32_t sign_next_key(const struct keyring *k, const struct tls_key *next, uint32_t self,
                              struct bytes *chain, char **ret_why)
{
    struct voucher v = {.key = *tls_key_id(next), .node = self, .index = UINT64_MAX};
    uint32_t code = key_endorsement_append(chain, &v, k->now.own);

    if (code != 0)
        *ret_why = xasprintf("this node's old key cannot sign its new key: %s", error_text(code));
    return code;
}

/* Error text for reusing an old key. That key has signed its successor, so going back to it would
 * not revoke the successor. */
#define FORMER_KEY "reuses an old key of this node, so the key that replaced it would stay valid"

/* The data directory keeps a copy of the key in [tls]. If the configured key has changed at the
 * next start, the saved old key signs the new one. */
uint32_t keyring_choose_own_key(struct keyring *k, char **ret_why)
{
    struct tls_key *key = NULL;
    struct joined member;

    if (k->now.own != NULL && k->config->tls.key == NULL)
        return 0;
    uint32_t code = load_or_make_key(k->config, &key, ret_why);
    if (code == 0 && k->now.own != NULL && !key_id_equal(tls_key_id(key), tls_key_id(k->now.own)) &&
        own_id_recall(k->config->data_dir, &member) && member.id != 0) {
        if (endorsements_have_signer(&k->now.vouchers, tls_key_id(key)))
            log_error("keys", "%s " FORMER_KEY ": renew the certificate with a new key",
                      k->config->tls.key);
        code = sign_next_key(k, key, member.id, &k->now.vouchers, ret_why);
    }
    if (code != 0) {
        tls_key_unref(key);
        /* Do not report ERROR_FILE_CORRUPT for a bad key: the data directory is intact. */
        return code == ERROR_FILE_CORRUPT ? ERROR_INVALID_DATA : code;
    }
    tls_key_unref(k->now.own);
    k->now.own = key;
    return 0;
}

/* ------------------------------------------------------------------- rekeying */

void rekey_finish(struct keyring *k, uint32_t code, const char *why)
{
    struct rekey *r = k->rekey;

    k->rekey = NULL;
    if (code == 0) {
        log_info("keys", "this node now authenticates with key %s",
                 key_id_format_short(tls_key_id(r->key)).text);
        tls_key_unref(k->now.own);
        k->now.own = tls_key_ref(r->key);
        bytes_clear(&k->now.vouchers);
        bytes_append(&k->now.vouchers, r->vouchers.data, r->vouchers.len);
        keyring_save_and_notify(k);
    }
    r->done(code, why, r->data);
    tls_key_unref(r->key);
    bytes_release(&r->vouchers);
    free(r->why);
    free(r);
}

bool rekey_put_new_key_in_record(const struct keyring *k, struct key_record *record)
{
    const struct rekey *r = k->rekey;

    if (r == NULL || !r->ready)
        return false;
    tls_key_unref(record->own);
    record->own = tls_key_ref(r->key);
    bytes_clear(&record->vouchers);
    bytes_append(&record->vouchers, r->vouchers.data, r->vouchers.len);
    return true;
}

static void load_or_make_key_in_thread(uv_work_t *work)
{
    struct rekey *r = (struct rekey *)work;

    r->code = load_or_make_key(r->keyring->config, &r->key, &r->why);
    /* Check the new certificate first: if the other nodes refuse it, this node loses its lease. */
    char *fault = r->code == 0 ? tls_check_own_certificate(r->key) : NULL;
    if (fault != NULL) {
        r->code = ERROR_INVALID_DATA;
        r->why =
            xasprintf("the other nodes would refuse %s: %s. The node keeps its current certificate",
                      r->keyring->config->tls.certificate, fault);
    }
    free(fault);
    warn_of_key_permissions(r->keyring->config);
}

/* Sign the new key of `r` with the current one. Refuse while the last rotation is uncommitted: the
 * signature chain has a length limit, and could drop the link that other nodes trust. */
static uint32_t check_and_endorse_new_key(const struct keyring *k, struct rekey *r)
{
    uint32_t self = config_self(k->config)->id;
    const struct key_entry *e = key_list_find(&k->now.list, self);

    if (endorsements_have_signer(&r->vouchers, tls_key_id(r->key))) {
        r->why =
            xasprintf("%s " FORMER_KEY ": get a certificate for a new key", k->config->tls.key);
        return ERROR_INVALID_DATA;
    }
    if (e == NULL || key_id_equal(&e->keys[0], tls_key_id(k->now.own)))
        return sign_next_key(k, r->key, self, &r->vouchers, &r->why);
    r->why = xstrdup("the cluster has not registered this node's last key change yet: try again "
                     "when the node has a quorum");
    return ERROR_BUSY;
}

static void on_new_key_ready(uv_work_t *work, int)
{
    struct rekey *r = (struct rekey *)work;
    struct keyring *k = r->keyring;

    bytes_append(&r->vouchers, k->now.vouchers.data, k->now.vouchers.len);
    if (r->code == 0 && !key_id_equal(tls_key_id(r->key), tls_key_id(k->now.own)))
        r->code = check_and_endorse_new_key(k, r);
    if (r->code != 0) {
        rekey_finish(k, r->code, r->why);
        return;
    }
    r->ready = true;
    k->dirty = true;
    keyring_flush(k);
}

bool keyring_rekey(struct keyring *k, keyring_rekeyed done, void *data)
{
    if (k->rekey != NULL)
        return false;
    k->rekey = xcalloc(1, sizeof *k->rekey);
    *k->rekey = (struct rekey){.keyring = k, .done = done, .data = data};
    if (uv_queue_work(k->loop, &k->rekey->work, load_or_make_key_in_thread, on_new_key_ready) != 0)
        abort(); /* uv_queue_work() fails only without a function to call. */
    return true;
}
