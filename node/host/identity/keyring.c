/* Updates the keyring's key list from the state and from other nodes, and writes it to disk. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "node/host/config/config.h"
#include "node/host/identity/keyring_private.h"

/* -------------------------------------------------------------------- writing */

struct writing {
    uv_work_t work; /* Must be first: the work request is cast to this struct. */
    struct keyring *keyring;
    struct key_record record;
    bool rekeys;
    bool has_lost_files;
    uint32_t code;
    char *why;
};

static void record_write_result(struct keyring *k, uint32_t code, const char *why)
{
    if (code != 0 && !k->write_failed)
        log_warn("keys", "%s; trying again", why);
    k->write_failed = code != 0;
    k->dirty |= code != 0;
    k->own_is_durable |= code == 0;
}

static uint32_t write_key_files_blocking(struct keyring *k, char **ret_why)
{
    assert(k->loop == NULL);
    uint32_t code = key_store_write(&k->store, &k->now, ret_why);

    k->dirty = code != 0;
    k->own_is_durable |= code == 0;
    return code;
}

static void write_key_files_in_thread(uv_work_t *work)
{
    struct writing *w = (struct writing *)work;

    if (w->has_lost_files)
        key_store_detect_lost_files(&w->keyring->store);
    w->code = key_store_write(&w->keyring->store, &w->record, &w->why);
}

static void on_key_files_written(uv_work_t *work, int)
{
    struct writing *w = (struct writing *)work;
    struct keyring *k = w->keyring;
    /* A new key is in effect once keys/list names it, even if copying it to key.pem has failed. */
    bool named = key_id_equal(&k->store.named, tls_key_id(w->record.own));

    k->writing = false;
    record_write_result(k, w->code, w->why);
    if (w->rekeys)
        rekey_finish(k, named ? 0 : w->code, w->why);
    if (w->code == 0 || k->rekey != NULL)
        keyring_flush(k);
    key_record_release(&w->record);
    free(w->why);
    free(w);
}

void keyring_flush(struct keyring *k)
{
    if (!k->dirty || k->writing)
        return;
    if (k->loop == NULL) {
        char *why = NULL;
        uint32_t code = write_key_files_blocking(k, &why);

        record_write_result(k, code, why);
        free(why);
        return;
    }
    struct writing *w = xcalloc(1, sizeof *w);
    w->keyring = k;
    key_record_copy(&w->record, &k->now);
    w->rekeys = rekey_put_new_key_in_record(k, &w->record);
    w->has_lost_files = k->has_lost_files;
    k->has_lost_files = false;
    k->dirty = false;
    k->writing = true;
    if (uv_queue_work(k->loop, &w->work, write_key_files_in_thread, on_key_files_written) != 0)
        abort(); /* uv_queue_work() fails only without a function to call. */
}

void keyring_stop(struct keyring *k)
{
    k->loop = NULL;
}

void keyring_rewrite_lost_files(struct keyring *k)
{
    if (k->loop == NULL)
        key_store_detect_lost_files(&k->store);
    else
        k->has_lost_files = true;
    k->dirty = true;
    keyring_flush(k);
}

void keyring_save_and_notify(struct keyring *k)
{
    k->dirty = true;
    k->changes++;
    keyring_recheck_endorsed_keys(k);
    keyring_flush(k);
    if (k->changed != NULL)
        k->changed(k->data);
}

/* --------------------------------------------------------- the local key list */

static void replace_key_list(struct keyring *k, const struct key_list *list)
{
    if (list->secured && !k->now.list.secured)
        log_info("keys", "the cluster is secured: only clients with an authorized key are served");
    if (!list->secured && k->now.list.secured)
        log_warn("keys", "the cluster is open: anyone who can reach a node's port can control it");
    k->now.list = *list;
    k->only_marker_is_secured = false;
    keyring_save_and_notify(k);
}

/* Return whether a key list of `version` may replace the local one. It must be newer. A list from
 * after a forced recovery must not turn authentication off: the recovery may have lost the command
 * that turned it on, which key_announcer.c then repeats. */
static bool key_list_may_replace_local(const struct keyring *k, struct key_version version,
                                       bool secured)
{
    const struct key_list *l = &k->now.list;

    if (!key_version_is_newer(version, l->version))
        return false;
    return secured || !l->secured || l->version.index == 0 ||
           (version.epoch == l->version.epoch && !k->only_marker_is_secured);
}

void keyring_load_cluster_keys(struct keyring *k, const struct cluster *c)
{
    struct key_list *next = xmalloc(sizeof *next);

    key_list_from_state(&k->now.list, c, next);
    replace_key_list(k, next);
    free(next);
}

void keyring_update_from_state(struct keyring *k, const struct cluster *c)
{
    if (key_list_may_replace_local(k, get_cluster_key_list_version(c), cluster_is_secured(c)))
        keyring_load_cluster_keys(k, c);
}

void keyring_drop_evicted_node(struct keyring *k, uint32_t id)
{
    key_list_remove_node_permanently(&k->now.list, id);
    keyring_save_and_notify(k);
}

static void write_key_list_text(const struct keyring *k, struct sink *s)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    key_list_write(&k->now.list, &text);
    bytes_append(&text, "", 1);
    sink_str(s, (const char *)text.data);
}

/* Parse a key list from another node. Returns NULL if it is malformed; else the caller frees it. */
static struct key_list *parse_received_list(const struct value *text)
{
    if (text == NULL || text->type != VALUE_STR || text->len > KEY_LIST_BYTES_MAX)
        return NULL;
    struct key_list *list = xmalloc(sizeof *list);
    if (key_list_read(text->str, list))
        return list;
    free(list);
    return NULL;
}

void keyring_write_list(const struct keyring *k, const struct tls_peer *peer, struct sink *s)
{
    if (peer != NULL && keyring_find_node_by_key(k, &peer->key) != 0)
        write_key_list_text(k, s);
    else
        sink_nil(s);
}

void keyring_adopt_list(struct keyring *k, const struct tls_peer *peer, const struct value *list)
{
    struct key_list *received = peer != NULL && keyring_find_node_by_key(k, &peer->key) != 0
                                    ? parse_received_list(list)
                                    : NULL;

    if (received != NULL && key_list_may_replace_local(k, received->version, received->secured)) {
        key_list_copy_initial_members(received, &k->now.list);
        replace_key_list(k, received);
    }
    free(received);
}

void keyring_on_leader_list(struct keyring *k, const struct tls_peer *peer,
                            const struct value *list)
{
    const struct key_list *l = &k->now.list;

    keyring_adopt_list(k, peer, list);
    struct key_list *received = peer != NULL && keyring_find_node_by_key(k, &peer->key) != 0
                                    ? parse_received_list(list)
                                    : NULL;
    if (received == NULL || key_version_is_newer(l->version, received->version)) {
        free(received);
        return;
    }
    for (unsigned i = l->count; i-- > 0;)
        if (l->entries[i].standing == KEY_DEPARTING &&
            key_list_find(received, l->entries[i].node) == NULL)
            keyring_drop_evicted_node(k, l->entries[i].node);
    free(received);
}

bool keyring_is_secured(const struct keyring *k)
{
    return k->now.list.secured;
}

bool keyring_is_newer_than_state(const struct keyring *k, const struct cluster *c)
{
    return key_version_is_newer(k->now.list.version, get_cluster_key_list_version(c)) ||
           (k->now.list.secured && !cluster_is_secured(c));
}

/* ---------------------------------------------------------- becoming a member */

uint32_t keyring_bootstrap_secured(struct keyring *k)
{
    char *why = NULL;

    k->now.list.secured = true;
    uint32_t code = write_key_files_blocking(k, &why);
    if (code != 0)
        log_error("keys", "%s", why);
    free(why);
    return code;
}

bool keyring_awaits_initial_member(const struct keyring *k, uint32_t id)
{
    return k->now.list.secured && node_id_is_unclaimed(&k->now.list, id);
}

const char *keyring_add_initial_member(struct keyring *k, uint32_t id, const struct key_id *key)
{
    const struct key_entry *e = key_list_find(&k->now.list, id);
    uint32_t holder = keyring_find_node_by_key(k, key);

    if (holder == id && id != 0)
        return NULL;
    if (holder != 0 || key_id_is_none(key) || key_id_equal(key, tls_key_id(k->now.own)))
        return "the node presents no key of its own: each node needs its own data directory";
    if (e != NULL && e->standing != KEY_DEPARTING)
        return "this node is known by another key. If it has lost its data directory, bring it "
               "back with `holdfast node join --replace`";
    if (!node_id_is_unclaimed(&k->now.list, id) ||
        !key_list_add(&k->now.list, &(struct key_entry){id, KEY_FOUNDER, {*key}}))
        return "this node was evicted or replaced: only `holdfast node invite` lets it in again";
    keyring_save_and_notify(k);
    return NULL;
}

void keyring_write_keys_for_new_node(const struct keyring *k, uint32_t id, const struct key_id *key,
                                     struct sink *s)
{
    struct voucher v = {.key = *key, .node = id, .index = k->now.list.version.index};
    [[gnu::cleanup(bytes_release)]] struct bytes chain = BYTES_INIT;

    bytes_append(&chain, k->now.vouchers.data, k->now.vouchers.len);
    if (keyring_find_node_by_key(k, key) != id ||
        key_endorsement_append(&chain, &v, k->now.own) != 0)
        bytes_clear(&chain);
    sink_map(s, 2);
    sink_str(s, "list");
    write_key_list_text(k, s);
    sink_kv_bin(s, "vouchers", chain.len > 0 ? (const void *)chain.data : "", chain.len);
}

uint32_t keyring_store_keys_from_join(struct keyring *k, const struct value *welcome,
                                      char **ret_why)
{
    struct key_list *list = parse_received_list(value_get(welcome, "list"));
    const uint8_t *chain;
    size_t len;

    if (list == NULL || !value_get_bin(welcome, "vouchers", &chain, &len) ||
        len > KEY_LIST_BYTES_MAX) {
        free(list);
        *ret_why = xstrdup("the member that admitted this node sent a malformed list of keys");
        return ERROR_INVALID_DATA;
    }
    k->now.list = *list;
    free(list);
    bytes_clear(&k->now.vouchers);
    bytes_append(&k->now.vouchers, chain, len);
    return write_key_files_blocking(k, ret_why);
}

/* ------------------------------------------------------------------ lifecycle */

static uint32_t keyring_read(const struct config *config, struct keyring **ret, char **ret_why)
{
    struct keyring *k = xcalloc(1, sizeof *k);
    uint32_t code = key_store_read(&k->store, config->data_dir, &k->now, ret_why);

    if (code != 0) {
        free(k);
        return code;
    }
    k->config = config;
    k->only_marker_is_secured = k->store.has_marker && !k->now.list.secured;
    k->now.list.secured |= k->store.has_marker;
    *ret = k;
    return 0;
}

uint32_t keyring_open(const struct config *config, struct keyring **ret, char **ret_why)
{
    struct keyring *k;
    uint32_t code = keyring_read(config, &k, ret_why);

    if (code != 0)
        return code;
    code = keyring_choose_own_key(k, ret_why);
    if (code != 0) {
        keyring_free(k);
        return code;
    }
    keyring_warn_of_certificate(k);
    const struct key_id *own = tls_key_id(k->now.own);
    k->own_is_durable = key_id_equal(own, &k->store.named);
    k->dirty = !k->own_is_durable || !key_id_equal(own, &k->store.saved) ||
               k->now.list.secured != k->store.has_marker;
    keyring_flush(k); /* Ignore a failure: a full disk must not keep the node from starting. */
    *ret = k;
    return 0;
}

struct keyring *keyring_open_read_only(const struct config *config)
{
    struct keyring *k = NULL;
    char *why = NULL;

    if (keyring_read(config, &k, &why) == 0 && k->now.own != NULL && config->tls.key != NULL &&
        keyring_choose_own_key(k, &why) != 0) {
        keyring_free(k);
        k = NULL;
    }
    free(why);
    return k;
}

void keyring_start(struct keyring *k, uv_loop_t *loop)
{
    k->loop = loop;
}

void keyring_set_change_callback(struct keyring *k, void (*changed)(void *data), void *data)
{
    k->changed = changed;
    k->data = data;
}

void keyring_free(struct keyring *k)
{
    if (k == NULL)
        return;
    assert(!k->writing && k->rekey == NULL);
    for (unsigned i = 0; i < NODES_MAX; i++)
        bytes_release(&k->endorsed[i].chain);
    key_record_release(&k->now);
    free(k);
}

struct keyring_status keyring_status(const struct keyring *k)
{
    return (struct keyring_status){k->config, &k->now.list, k->changes, k->own_is_durable};
}
